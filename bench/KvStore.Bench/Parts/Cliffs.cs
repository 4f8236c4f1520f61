using System.Diagnostics;
using KvStore.Bench.Results;
using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;
using KvStore.Commands.Execution;

namespace KvStore.Bench.Parts;

// The method: the leader of three nodes is compared with one Redis without a log, on keys of 1,000 to a million
// members. Put Redis 8's redis-server first on the path. The time is that of the command thread in the best run, less
// that of a small GET or INCR, and at least 0.1 ms. The report lists a case under 1 ms only if it fails, because a
// round of consensus varies by that much.
//
// docs/internals/performance.md has the times of the known slow commands. These are the reasons:
// * RENAME of a sorted set; RENAMENX, MOVE: Members are replicated under their key, so a new name is a copy.
// * COPY of a list or stream: Each member gets a new version. Redis copies blocks of bytes.
// * RESTORE of a hash or list: All members are unpacked and checked before any is stored and logged.
// * LTRIM to 1,000; XTRIM, RPOP and LREM of many: Each member leaves a tombstone and changes the digest. Redis frees
//   whole blocks.
// * ZREMRANGEBYRANK of many; the other ranges, ZPOPMIN, XGROUP DESTROY and DELCONSUMER: The same, and linearizable
//   copies the key's pages to undo its draft.
// * RPUSH of many: Each element gets a position and a digest term, and the same copy is made.
// * HSET of many; HDEL, HEXPIRE, SADD, SREM, ZADD, ZREM: Each member is a mutation, which linearizable drafts, undoes
//   and applies again.
// * MSET of many keys; MSETNX, MSETEX, DEL: The same for each key.
// * XACK of many; XREADGROUP, XCLAIM: A pending entry is two such mutations: by id and by consumer.
// * DUMP of a stream or list: Each member is converted to the format that Redis has in memory.
// * DUMP of a hash with deadlines: A deadline is an entry of its own, which takes another lookup.
// * SET of 1 MB; other writes of a whole string, BITOP: The value is logged and sent to the other nodes. A round also
//   copies its request and reply.
// * PFADD of many: A round copies and parses the long request again.
// * JSON.ARRINDEX; JSON.GET of the root: It parses and compares every element.
// * SWAPDB: It rewrites every key, so it is limited to 50,000 keys and members.

/// <summary>
/// Runs every data command on keys of several sizes, on three nodes and on Redis. It prints each row to standard error,
/// and reports those that fail, are slow or grow faster.
/// </summary>
/// <param name="bench">The options.</param>
/// <param name="subjects">Redis, and then KvStore at each level.</param>
internal sealed class Cliffs(Bench bench, List<Subject> subjects)
{
    private const string Name = "cliffs";

    // A case is repeated only while it has taken less CPU time than this for each round that was asked for.
    private const int RoundBudgetMs = 100;

    private readonly Dictionary<string, Timing[]> _atSmallerSize = new(StringComparer.Ordinal);
    private readonly List<Figure> _listed = [];

    public static Part Part { get; } = new(Name, "Data commands that are slow on large keys, beside Redis", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        if (Cases.Missing().ToList() is [_, ..] missing)
            throw new InvalidOperationException($"These commands have no case: {string.Join(", ", missing)}");
        await using var running = new RunningServers();
        var redis = running.Add(await Contender.StartRedisAsync(bench.Launcher, Peer.Redis, Peer.Redis.Name, []));
        // Spinning and snapshots would add to the CPU time of whichever command runs then.
        var cluster = Contender.KvStore(
            "KvStore", 3, "kv.gateway.spin=off", "kv.log.snapshot-after=2000m", "kv.consistency.voters=3");
        List<Subject> subjects = [new(redis, Subject.DefaultLevel)];
        try
        {
            foreach (var server in await running.StartAsync(bench.Launcher, bench.Admit([cluster])))
                subjects.AddRange(bench.Levels.Select(level => new Subject(server, level)));
            return new Cliffs(bench, subjects).Run();
        }
        finally
        {
            subjects.ForEach(static subject => subject.Dispose());
        }
    }

    private static string RowOf(Fixture fixture, Case run) => $"{fixture.Name}: {run.Command}";

    private static string Cell(Timing timing) =>
        $"{Report.Short(timing.CpuMs)} ({Report.Short(timing.WallMs)}; {timing.WaitMs:0})";

    private List<Figure> Run()
    {
        var names = string.Join(" | ", subjects.Select(static subject => subject.Name));
        Console.Error.WriteLine($"| ms of CPU (wall; another client's wait) | N | {names} | × Redis | listed as |");
        foreach (var size in bench.Sizes.Select(bench.Scaled).Distinct().Order())
        {
            foreach (var fixture in Cases.All)
            {
                if (fixture.Cases.Where(run => IsWanted(fixture, run)).ToList() is [_, ..] cases)
                    Run(fixture, cases, size);
            }
        }
        return _listed;
    }

    private bool IsWanted(Fixture fixture, Case run) => bench.Wants(RowOf(fixture, run))
        && (bench.Commands.Count == 0 || bench.Commands.Intersect(
            [run.Command.Split(' ')[0], Cases.SpecOf(run).MayWrite ? "writes" : "reads"],
            StringComparer.OrdinalIgnoreCase).Any());

    private void Run(Fixture fixture, List<Case> cases, int size)
    {
        bench.Noise.Sample();
        var clock = Stopwatch.StartNew();
        Parallel.ForEach(subjects.DistinctBy(static subject => subject.Server.Port), subject =>
        {
            // Redis may lack the type, which its cases then show.
            if (subject.Build(fixture, size) is { } error && subject != subjects[0])
                throw new InvalidOperationException($"Could not build the {fixture.Name}: {error}");
        });
        var buildSeconds = clock.Elapsed.TotalSeconds;
        var (read, write) = (Measure(fixture, "GET trivial", size), Measure(fixture, "INCR trivial", size));
        foreach (var run in cases)
        {
            var trivial = Cases.SpecOf(run).MayWrite ? write : read;
            var timings = Measure(fixture, run, size).Zip(trivial, static (timing, least) => timing.Above(least));
            Judge(RowOf(fixture, run), run, size, [.. timings]);
        }
        Console.Error.WriteLine($"{fixture.Name} took {clock.Elapsed.TotalSeconds:0} s, {buildSeconds:0} s to build");
    }

    private Timing[] Measure(Fixture fixture, Case run, int size)
    {
        var runs = subjects.ConvertAll(static _ => new List<Timing>());
        double SpentMs() => subjects.Sum(static subject => subject.SpentMs);
        var limitMs = SpentMs() + (RoundBudgetMs * bench.Rounds);
        do
        {
            foreach (var (subject, own) in subjects.Zip(runs))
                own.Add(subject.Run(fixture, run, size));
        }
        while (runs[0].Count < bench.Rounds && SpentMs() < limitMs);
        return [.. runs.Select(Timing.BestOf)];
    }

    private void Judge(string row, Case run, int size, Timing[] timings)
    {
        var smaller = _atSmallerSize.GetValueOrDefault(row);
        _atSmallerSize[row] = timings;
        var faults = string.Join("; ", Enumerable.Range(1, subjects.Count - 1)
            .Where(i => subjects[i].Level == "linearizable" || !Cases.SpecOf(run).Has(CommandFlags.OnlyLinearizable))
            .Select(i => timings[i].Fault(timings[0], smaller is null ? null : (smaller[i], smaller[0])))
            .OfType<string>()
            .Distinct(StringComparer.Ordinal));
        var ratio = timings[0].Error is null ? $"{timings[1..].Max(static t => t.CpuMs) / timings[0].CpuMs:0.0}" : "";
        var cells = string.Join(" | ", timings.Select(Cell));
        Console.Error.WriteLine($"| {row} | {size} | {cells} | {ratio} | {faults} |");
        if (faults.Length == 0 && !run.IsAlwaysShown)
            return;
        var title = $"{row}, N = {size:N0}{(faults.Length == 0 ? "" : $" ({faults})")}";
        foreach (var (subject, timing) in subjects.Zip(timings).Skip(timings[0].Error is null ? 0 : 1))
        {
            var details = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
            {
                ["wall ms"] = [timing.WallMs],
                ["another client's longest wait, ms"] = [timing.WaitMs],
            };
            _listed.Add(new(Name, title, subject.Name, "CPU ms, best run", [timing.CpuMs], details));
        }
    }
}
