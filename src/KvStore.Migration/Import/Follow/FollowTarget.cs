using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Follow;

/// <summary>The cluster that follows, with its checkpoint. Between operations, database 0 is selected.</summary>
internal sealed class FollowTarget(NodeConnection connection, ImportTarget limits, TimeSpan timeout)
{
    public const string HowToEmpty = "empty it with FLUSHALL and FUNCTION FLUSH";

    // Lua unpacks at most 8,000 values, and a script's arguments must fit in one request.
    private const int MaxScriptCommandWords = 4000;
    private const int MaxScriptBytes = 2 * 1024 * 1024;

    // ARGV has the checkpoints before, during and after the batch, then each command's length and words. Unlike
    // MULTI, a script stops at an error, so the checkpoint shows a failure even if the reply is lost.
    // A negative length marks a command that may fail, unless it meets a limit that a copy would meet too.
    private const string Script = """
        if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
        redis.call('SET', KEYS[1], ARGV[2])
        local at, done = 4, 0
        while ARGV[at] do
          local length = tonumber(ARGV[at])
          local last = at + math.abs(length)
          local reply = redis.pcall(unpack(ARGV, at + 1, last))
          if type(reply) == 'table' and reply.err and (length > 0 or reply.err:find('kv.limits', 1, true)) then
            return {done, reply.err}
          end
          at, done = last + 1, done + 1
        end
        redis.call('SET', KEYS[1], ARGV[3])
        return 1
        """;

    private bool _isSharded;

    public NodeConnection Connection => connection;

    public ImportTarget Limits => limits;

    /// <summary>How many databases it has.</summary>
    public int Databases { get; private set; }

    /// <summary>Sets up a new connection.</summary>
    public static async Task<FollowTarget> PrepareAsync(NodeConnection connection, ConnectOptions options)
    {
        var target = new FollowTarget(connection, await ImportTarget.AskAsync(connection), options.Timeout);
        await target.AskAsync("KVCLUSTER", "FORWARD");
        // At a lower level, a failover could lose a batch, and bring it back after it was repeated.
        if (options.Consistency is null && options.Access.Connect is null)
            await target.AskAsync("CONSISTENCY", "linearizable");
        target.Databases = await connection.CountDatabasesAsync();
        target._isSharded = (await target.AskAsync("KVSHARDS", "STATUS")).Field("groups").Items.Count > 1;
        return target;
    }

    public async Task<Reply> AskAsync(params KvValue[] words) => (await AskAllAsync([words]))[0];

    /// <summary>Pipelines commands that must all succeed, unless inexact writes explain their failure.</summary>
    /// <exception cref="NoConnectionException">The connection broke, or the cluster is unavailable for now.</exception>
    public async Task<Reply[]> AskAllAsync(IEnumerable<KvValue[]> commands, InexactTypes inexact = InexactTypes.None)
    {
        KvValue[][] all = [.. commands];
        var replies = await new ReadBatch(all) { Server = "the target" }.SendAsync(connection, timeout);
        foreach (var (command, reply) in all.Zip(replies))
        {
            if (reply.IsError && !(InexactWrites.MayFail(command, inexact) && IsAboutData($"{reply}")))
                throw Refusal(command, $"{reply}");
        }
        return replies;
    }

    public async Task RequireEmptyAsync(string subject)
    {
        if ((await CountKeysAsync()).Sum() + (await AskAsync("FUNCTION", "LIST")).Items.Count > 0)
            throw new FailedException($"{subject} needs a target without keys and functions; {HowToEmpty}");
    }

    /// <summary>Removes the libraries and keys, which a copy brings again. It brings no indexes.</summary>
    public async Task EmptyAsync()
    {
        await AskAsync("FUNCTION", "FLUSH");
        if (await connection.SendAsync("FLUSHALL", "KEEPINDEXES") is { IsError: true } reply)
            throw Refusal(["FLUSHALL"], $"{reply}");
    }

    /// <summary>Overwrites whole keys. Their deadlines must be held already.</summary>
    public async Task<ImportReport> WriteAsync(
        Func<IRecordSink, Task> read, Action? onProgress = null, bool isDryRun = false, DatabasePlaces? places = null)
    {
        using var writer = new KeyWriter(
            new CommandPipeline(connection, timeout),
            limits,
            new WriteOptions(Replaces: true, isDryRun, Database: null, NowMs: 0) { PlaceOf = (places ?? new()).Of },
            onProgress ?? (static () => { }));
        await read(writer);
        writer.Finish();
        await AskAsync("SELECT", 0);
        return writer.Report;
    }

    public async Task<Checkpoint?> ReadCheckpointAsync() =>
        await AskAsync("GET", Checkpoint.Key) is { Kind: not ReplyKind.Null } text ? Checkpoint.Parse($"{text}") : null;

    /// <summary>Replaces the checkpoint, unless another connection has changed it.</summary>
    public async Task<bool> TryMoveAsync(Checkpoint from, Checkpoint to) =>
        (await AskAsync("CAS", Checkpoint.Key, $"{from}", $"{to}")).Integer == 1;

    /// <summary>The keys of each database, the checkpoint included.</summary>
    public async Task<long[]> CountKeysAsync()
    {
        var replies = await AskAllAsync(Enumerable.Range(1, Databases)
            .SelectMany(next => (KvValue[][])[["DBSIZE"], ["SELECT", next % Databases]]));
        return [.. replies.Chunk(2).Select(static pair => pair[0].Integer)];
    }

    /// <summary>Applies a batch. Returns false if the checkpoint is no longer <paramref name="from"/>.</summary>
    public async Task<bool> TryApplyAsync(Checkpoint from, WriteBatch batch)
    {
        if (batch.Commands.Count == 0)
            return await TryMoveAsync(from, batch.Next);
        // The swaps come last, so that the checkpoint can describe every state in between.
        var places = new DatabasePlaces();
        var commands = places.Renumber(from.Database, batch.Commands);
        var next = batch.Next with { Swaps = PendingSwaps.Of(places) };
        return await TryWriteAsync(from, commands, next) && await PendingSwaps.TryCompleteAsync(this, next);
    }

    private async Task<bool> TryWriteAsync(Checkpoint from, KvValue[][] commands, Checkpoint next)
    {
        var during = next with { Phase = FollowPhase.Applying, Offset = from.Offset, Swaps = "" };
        if (_isSharded || next.Offset - from.Offset > MaxScriptBytes || !Array.TrueForAll(commands, FitsScript))
            return await TryMoveAsync(from, during) && await TryPipelineAsync(commands, during, next);
        List<KvValue> call = ["EVAL", Script, 1, Checkpoint.Key, $"{from}", $"{during}", $"{next}"];
        foreach (var command in commands)
        {
            call.Add(InexactWrites.MayFail(command, during.Inexact) ? -command.Length : command.Length);
            call.AddRange(command);
        }
        var reply = await AskAsync([.. call]);
        return reply.Items is [var done, var error]
            ? throw Refusal(commands[done.Integer], $"{error}")
            : reply.Integer == 1;
    }

    private static bool CoversDatabase(KvValue[] words) => words[0].ToString() is "FLUSHALL" or "FLUSHDB";

    private static bool IsAboutData(string error) => !KeyPublisher.IsTemporary(error)
        && error.Split(' ')[0] is not ("CROSSSLOT" or "OOM" or "NOPERM")
        && !error.Contains("kv.limits", StringComparison.Ordinal);

    private bool FitsScript(KvValue[] words) => words.Length <= MaxScriptCommandWords
        && !LongWrites.IsLong(words, limits)
        && words[0].ToString() is not ("FUNCTION" or "SCRIPT") && !CoversDatabase(words);

    private static Exception Refusal(KvValue[] words, string error)
    {
        var name = words[0].ToString() == "EVAL" ? "a batch of writes" : ReplicatedCommand.Describe(words);
        var text = $"the target refused {name}: {error}";
        if (error.StartsWith("CROSSSLOT", StringComparison.Ordinal))
            text += "; keep these keys together with kv shards pin";
        return KeyPublisher.IsTemporary(error) ? new NoConnectionException(text) : new FailedException(text);
    }

    // This is not atomic. After a break, the checkpoint's phase causes a new copy.
    private async Task<bool> TryPipelineAsync(KvValue[][] commands, Checkpoint during, Checkpoint next)
    {
        await ReplayAsync(commands, during);
        return await TryMoveAsync(during, next);
    }

    /// <summary>Pipelines writes that start with a SELECT, and keeps the checkpoint if there is one.</summary>
    public async Task ReplayAsync(KvValue[][] commands, Checkpoint? during = null)
    {
        var inexact = during?.Inexact ?? InexactTypes.None;
        List<KvValue[]> pipeline = [];
        var select = commands[0];
        foreach (var command in commands)
        {
            select = command[0].ToString() == "SELECT" ? command : select;
            if (command[0].ToString() is "RESTORE" or "RESTORE-ASKING" && LongWrites.IsLong(command, limits))
            {
                await AskAllAsync([.. pipeline, ["DEL", command[1]], ["SELECT", 0]], inexact);
                await RestoreAsync((int)ReplicatedCommand.NumberAt(select, 1), command);
                pipeline = [select];
                continue;
            }
            // The checkpoint must not be flushed.
            if (during is not null && CoversDatabase(command))
                pipeline.AddRange((KvValue[][])[["SELECT", 0], ["DEL", Checkpoint.Key], select]);
            pipeline.AddRange(LongWrites.Split(command, limits));
            if (during is not null && CoversDatabase(command))
                pipeline.AddRange((KvValue[][])[["SELECT", 0], ["SET", Checkpoint.Key, $"{during}"], select]);
        }
        await AskAllAsync(pipeline, inexact);
    }

    private async Task RestoreAsync(int database, KvValue[] words)
    {
        var report = await WriteAsync(sink =>
        {
            var deadlineMs = ReplicatedCommand.NumberAt(words, 2);
            var key = new RecordKey(database, words[1].AsMemory().Span, deadlineMs == 0 ? null : deadlineMs);
            if (!new RdbValueReader(sink).TryReadPayload(key, words[3].AsMemory().Span))
                sink.Skip(key, SkipReason.UnsupportedType);
            return Task.CompletedTask;
        });
        if (report.HasLosses)
            throw Refusal(words, report.ToText(isDryRun: false));
    }
}
