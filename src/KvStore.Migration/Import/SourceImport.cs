using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import;

/// <summary>Reads a source to check it, if it can be read twice, and again to write its keys as a client.</summary>
/// <param name="node">The target.</param>
/// <param name="name">The source as errors name it.</param>
/// <param name="observer">Is told of progress and warnings.</param>
internal sealed class SourceImport(ConnectOptions node, string name, IImportObserver observer)
{
    /// <summary>Formatting the progress for every record would cost more than the record.</summary>
    private const int RecordsPerProgress = 256;

    private long _records;

    /// <summary>Overwrites the keys that exist, which are skipped otherwise.</summary>
    public bool Replaces { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>The database for all keys; null for the one that each has in the source.</summary>
    public int? Database { get; init; }

    /// <summary>The clock for a user who may not ask the node's.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public async Task<ImportReport> RunAsync(IImportSource source)
    {
        using var connection = await NodeConnection.OpenAsync(node);
        // In cluster mode the node would redirect. Other servers refuse this, and do not need it.
        await connection.SendAsync("KVCLUSTER", "FORWARD");
        if (!Replaces)
            await RequireLeaderAsync(connection);
        var target = await ImportTarget.AskAsync(connection);
        var pipeline = new CommandPipeline(connection, node.Timeout);
        if (Database is { } chosen && !pipeline.TrySelect(chosen))
            throw new UsageException($"the node has no database {chosen}");
        if (source.CanReadTwice && !IsDryRun)
            await CheckAsync(source, target);
        var options = new WriteOptions(Replaces, IsDryRun, Database, await NowAsync(connection));
        source.SetTime(options.NowMs);
        var activity = IsDryRun ? "checking" : "importing";
        using var writer = new KeyWriter(pipeline, target, options, () => Show(activity, source))
        {
            OnWarning = observer.OnWarning,
        };
        await WriteAsync(source, writer);
        return writer.Report;
    }

    // At level one, a lagging node would take an existing key for absent. A user who may not ask keeps the default.
    private static async Task RequireLeaderAsync(NodeConnection connection)
    {
        if ((await connection.SendAsync("CONSISTENCY")).Find("conditional")?.ToString() == "one")
            await connection.AskAsync("CONSISTENCY", "CONDITIONAL", "leader");
    }

    // The time only decides which keys count as expired, so this machine's will do if the user may not ask.
    private async Task<long> NowAsync(NodeConnection connection)
    {
        try
        {
            return await NodeClock.AskAsync(connection);
        }
        catch (RefusedException)
        {
            return Time.GetUtcNow().ToUnixTimeMilliseconds();
        }
    }

    private async Task CheckAsync(IImportSource source, ImportTarget target)
    {
        try
        {
            await source.ReadAsync(new CheckingSink(target.MaxValueBytes, () => Show("checking", source)));
        }
        catch (DamagedInputException error)
        {
            throw new FailedException($"nothing was imported: {name}, {error.Message}");
        }
    }

    private async Task WriteAsync(IImportSource source, KeyWriter writer)
    {
        string Stopped(string cause) => IsDryRun || _records == 0
            ? cause
            : $"{cause}; stopped with {writer.Report.Imported} imported and {writer.Report.Skipped} skipped, "
                + "though more keys may have been written; run the same command again to continue";
        try
        {
            await source.ReadAsync(writer);
            writer.Finish();
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(Stopped(error.Message));
        }
        catch (Exception error) when (error is DamagedInputException or FailedException or IOException)
        {
            writer.DiscardUnfinished();
            var place = error is DamagedInputException ? $"{name}, " : "";
            throw new FailedException(Stopped(place + error.Message));
        }
    }

    private void Show(string activity, IImportSource source)
    {
        if (_records++ % RecordsPerProgress != 0 || !observer.ShowsProgress)
            return;
        var (done, total) = (source.Position, source.Total);
        observer.OnProgress(total > 0 ? $"{activity}: {Math.Min(100, 100 * done / total)} %" : $"{activity}: {done}");
    }
}
