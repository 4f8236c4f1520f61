using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Commands that a client sends to a node.</summary>
internal abstract record Request(int Node) : Operation
{
    public sealed override void Run(Trial trial)
    {
        trial.Data.FollowEvictions(duringWrites: false);
        Send(trial);
        trial.Data.FollowEvictions(duringWrites: true);
        trial.Evictions.Reset();
    }

    /// <summary>Sends the commands, and judges their replies.</summary>
    public abstract void Send(Trial trial);
}

/// <summary>Commands for the keys of a data set.</summary>
internal abstract record DataRequest(int Node, DataSet Set, Wrapping Wrapping) : Request(Node)
{
    /// <summary>A pipeline is judged in parts of about this size, so that the test needs little memory.</summary>
    private const int PartBytes = 8 << 20;

    /// <summary>A script uses the others without declaring them.</summary>
    private const int MaxDeclaredKeys = 100;

    public override IEnumerable<string> Features => [.. base.Features, Set.Kind.Name, Wrapping.ToString()];

    protected string Where => $"in a {Wrapping.ToString().ToLowerInvariant()} at n{Node + 1}";

    /// <summary>Sends steps, of which each reads or writes about so many bytes.</summary>
    protected void Send(Trial trial, IEnumerable<Step> steps, long stepBytes, bool isDeletion = false)
    {
        var isPipeline = Wrapping == Wrapping.Pipeline;
        var keys = Enumerable.Range(1, Math.Min(Set.Keys, MaxDeclaredKeys))
            .SelectMany(key => (string[])[Set.KeyOf(key), Set.TwinOf(key)])
            .ToList();
        foreach (var part in steps.Chunk(isPipeline ? (int)Math.Max(PartBytes / stepBytes, 1) : int.MaxValue))
        {
            trial.Replies.Run(Node, new(Set.Database, part, Wrapping)
            {
                Keys = keys,
                WeightBytes = isPipeline ? stepBytes : stepBytes * part.Length,
                // A script may write anything.
                IsDeletion = isDeletion && Wrapping != Wrapping.Script,
            });
        }
    }
}

/// <summary>Writes all members of a data set.</summary>
internal sealed record Fill(int Node, DataSet Set, Wrapping Wrapping) : DataRequest(Node, Set, Wrapping)
{
    public override IEnumerable<string> Features =>
        [.. base.Features, Set.Members > 100 ? "huge keys" : "small keys", Set.HasTag ? "hash tag" : "no hash tag"];

    public override void Send(Trial trial)
    {
        trial.Add(Set);
        var commands = Enumerable.Range(1, Set.Keys).SelectMany(CommandsFor);
        Send(trial, commands.Select(static command => new Step(command)), Set.ValueBytes + Set.Kind.RewrittenBytes);
    }

    protected override string Describe() => $"{Set.Kind.Add}, {Where}, for {Set}";

    private IEnumerable<string[]> CommandsFor(int key) =>
        (Set.Kind.Create is { } create ? Set.Commands(create, key) : [])
        .Concat(Enumerable.Range(1, Set.Members).SelectMany(member => Set.Commands(Set.Kind.Add, key, member)));
}

/// <summary>The same commands for every key of a data set.</summary>
internal sealed record Sweep(int Node, DataSet Set, string Line, Wrapping Wrapping) : DataRequest(Node, Set, Wrapping)
{
    public const string Expire = "EXPIREAT K 9000000000";
    public const string Delete = "DEL K";
    public const string Move = "MOVE K (the next database)";

    public override IEnumerable<string> Features => [.. base.Features.Skip(1), Verb];

    private string Verb => Line == Set.Kind.Patch ? "patch" : Line == Set.Kind.Read ? "read" : Line.Split(' ')[0];

    public static IReadOnlyList<string> Lines(DataKind kind) =>
    [
        kind.Patch, kind.Patch, kind.Read, "DUMP K", "RENAME K {K}2 ; RENAME {K}2 K", "COPY K {K}2 REPLACE",
        $"{Expire} ; PERSIST K",
    ];

    public override void Send(Trial trial)
    {
        if (Verb is "COPY" or "RENAME" or "MOVE")
            trial.AddCopyOf(Set);
        var line = Line == Move ? $"MOVE K {Set.Database + 1}" : Line;
        var commands = Enumerable.Range(1, Set.Keys).SelectMany(key => Set.Commands(line, key));
        if (Verb is not ("read" or "DUMP" or "DEL"))
            trial.Evictions.AddWrites(Set.Keys);
        Send(trial, commands.Select(StepOf), trial.BytesOfKeyIn(Set), isDeletion: Line == Delete);
    }

    protected override string Describe() => $"{Line}, for each key of {Set.Prefix}*, {Where}";

    private Step StepOf(string[] command) => Verb switch
    {
        // The encodings differ.
        "DUMP" => new Step(command).Random(),
        "read" when Set.Kind.UnorderedGroup is > 0 and var size =>
            new(command) { Normalize = reply => Replies.Sorted(reply, size) },
        _ => new(command),
    };
}

/// <summary>A small request that may need much memory, for one key of a data set.</summary>
internal sealed record Extreme(int Node, DataSet Set, string Line, Wrapping Wrapping) : DataRequest(Node, Set, Wrapping)
{
    public override void Send(Trial trial)
    {
        trial.Demand.Add(Line.StartsWith("SET", StringComparison.Ordinal) ? trial.Plan.Scale.MemoryBytes : 0);
        trial.AddCopyOf(Set with { Keys = 1 });
        var steps = Set.Commands(Line, key: 1).Select(static command => new Step(command));
        Send(trial, steps, stepBytes: trial.Plan.Scale.MemoryBytes);
    }

    protected override string Describe() => $"{Line}, for {Set.KeyOf(1)}, {Where}";
}

/// <summary>Creates an index of a data set unless it exists, and counts its documents.</summary>
internal sealed record IndexQuery(int Node, DataSet Set) : Request(Node)
{
    public override void Send(Trial trial)
    {
        trial.Demand.Add(Set.Kind.HasMembers ? Set.Keys * 4L * Set.ValueBytes : Set.Keys * 1_000L);
        var node = trial.Deployment.RunningOr(Node);
        var create = Set.Commands(Set.Kind.Index!, key: 1).Single();
        if (Replies.IsRefusal(trial.Deployment.Call(node, create)) && trial.IsNearLimit)
            return;
        string[] query = ["FT.SEARCH", Set.Prefix, "*", "LIMIT", "0", "0"];
        using var oracle = trial.Oracles.Connect(Set.Database);
        oracle.Call(create);
        trial.Deployment.Site.Await(() => Indexing(trial.Deployment.Call(node, query)) ?? Indexing(oracle.Call(query)));
        trial.Replies.Run(node, new(Set.Database, [new(query)]));
    }

    protected override string Describe() => $"{Set.Kind.Index}, and FT.SEARCH, for {Set.Prefix}* at n{Node + 1}";

    private static string? Indexing(RespValue reply) =>
        reply.IsError && reply.Text!.StartsWith("INDEXING", StringComparison.Ordinal) ? reply.Text : null;
}

/// <summary>FLUSHDB, or FLUSHALL without a database.</summary>
internal sealed record Flush(int Node, int? Database) : Request(Node)
{
    public override void Send(Trial trial)
    {
        trial.Replies.Run(Node, new(Database ?? 0, [new(Command)]) { IsDeletion = true });
        if (Database is null)
            trial.Oracles.CallBoth(Command);
    }

    private string Command => Database is null ? "FLUSHALL" : "FLUSHDB";

    protected override string Describe() => $"{Command} {(Database is null ? "" : $"of {Database} ")}at n{Node + 1}";
}

/// <summary>Swaps a database with the next, and back.</summary>
internal sealed record Swap(int Node, int Database) : Request(Node)
{
    public override void Send(Trial trial)
    {
        trial.AddCopyOfAll();
        var step = new Step("SWAPDB", $"{Database}", $"{Database + 1}");
        var swap = new Batch(Database, [step]) { WeightBytes = long.MaxValue };
        if (trial.Replies.Run(Node, swap))
            trial.Replies.Run(Node, swap);
    }

    protected override string Describe() => $"SWAPDB {Database} {Database + 1}, twice, at n{Node + 1}";
}
