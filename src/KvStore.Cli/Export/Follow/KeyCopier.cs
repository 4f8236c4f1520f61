using KvStore.Client;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Replication.Watching;
using KvStore.DataTypes.Hashes;
using KvStore.Migration.Export;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>Makes keys of the target what they are at the source now. Repeating that does no harm.</summary>
internal sealed class KeyCopier(SourceNode source, ExportTarget target, LargeKeys large)
{
    /// <summary>Redis's limit for a string.</summary>
    public const int MaxValueBytes = 512 * 1024 * 1024;

    /// <summary>Either server dumps or restores this much in a few milliseconds.</summary>
    public const long MaxSmallBytes = 1024 * 1024;

    private const long MaxBatchBytes = 4 * MaxSmallBytes;
    private const byte ExpiringHash = 24;
    private const long NoKey = -2;

    /// <summary>Makes the target's keys equal to the source's, or marks them for a copy if they are large.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="staleSinceMs">The target's time up to which their old copies are current.</param>
    public async Task CopyAsync(IEnumerable<KeyAddress> keys, long staleSinceMs)
    {
        foreach (var page in keys.Chunk(WatchedNames.MaxKeys))
        {
            var measured = await MeasureAsync(page);
            foreach (var some in RecordWriter.Split(measured, static key => key.IsSmall ? key.Bytes : 0, MaxBatchBytes))
                await CommitAsync(some, staleSinceMs);
        }
    }

    // Redis and Valkey encode the deadlines of fields differently, but have the same command for them.
    private static KvValue WithoutDeadlines(ReadOnlySpan<byte> payload, List<(byte[], long)> deadlines)
    {
        var fields = new List<(byte[] Name, byte[] Value, long DeadlineMs)>();
        var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes]);
        var format = new DumpFormat(payload[0], DumpPayload.VersionOf(payload));
        HashDump.Read(format, ref input, new DumpBudget(Array.MaxLength), (name, value, deadlineMs) =>
        {
            fields.Add((name.ToArray(), value.ToArray(), 0));
            if (deadlineMs != 0)
                deadlines.Add((fields[^1].Name, deadlineMs));
        });
        return HashDump.PayloadOf(fields).ToArray();
    }

    private async Task<List<MeasuredKey>> MeasureAsync(KeyAddress[] keys)
    {
        var types = (await AskAsync(keys.Select(static key => (key.Database, (KvValue[])["TYPE", key.Name]))))
            .ConvertAll(static type => type.ToString());
        var present = keys.Zip(types, static (key, type) => (Key: key, Type: type))
            .Where(static pair => pair.Type != "none").ToList();
        foreach (var (key, type) in present)
        {
            if (target.Abilities.ObstacleTo(key, type) is { } obstacle)
                throw TargetAbilities.Unstorable(key, obstacle);
        }
        // A sparse string takes much less memory than its payload.
        var sizes = await source.SendAllAsync(present.Select(static pair => (
            pair.Key.Database,
            pair.Type == "string" ? ["STRLEN", pair.Key.Name] : (KvValue[])["MEMORY", "USAGE", pair.Key.Name])));
        return
        [
            // A deleted key of the source must not take the export's own with it.
            .. keys.Where((key, i) => types[i] == "none" && target.Abilities.ObstacleTo(key, "none") is null)
                .Select(static key => new MeasuredKey(key, Bytes: -1)),
            .. present.Zip(sizes, (pair, size) => new MeasuredKey(
                pair.Key,
                SourceNode.CodeOf(size) == "WRONGTYPE" ? long.MaxValue : source.Check(size, "MEMORY USAGE").Integer)),
        ];
    }

    private async Task CommitAsync(List<MeasuredKey> keys, long staleSinceMs)
    {
        var replies = await AskAsync(keys.Where(static key => key.IsSmall).SelectMany(static small =>
            ((int, KvValue[])[])
            [
                (small.Key.Database, ["DUMP", small.Key.Name]), (small.Key.Database, ["PEXPIRETIME", small.Key.Name]),
            ]));
        var (batch, next) = (new TargetBatch(), 0);
        foreach (var measured in keys)
        {
            large.Notice(measured.Key, isLarge: measured.Bytes > MaxSmallBytes);
            if (measured.IsSmall)
                Restore(batch, measured.Key, dump: replies[next++], expiresAtMs: replies[next++].Integer);
            else if (measured.Bytes < 0)
                batch.Delete(measured.Key);
            else
                batch.Defer(measured.Key, staleSinceMs);
        }
        await target.CommitAsync(batch.ToCommands());
    }

    private void Restore(TargetBatch batch, KeyAddress key, Reply dump, long expiresAtMs)
    {
        if (dump.Kind == ReplyKind.Null || expiresAtMs == NoKey)
        {
            batch.Delete(key);
            return;
        }
        if (target.Abilities.ObstacleTo(dump.Bytes.Span) is { } obstacle)
            throw TargetAbilities.Unstorable(key, obstacle);
        if (dump.Bytes.Span[0] != ExpiringHash)
        {
            batch.Restore(key, target.Abilities.Adapt(dump.Bytes), expiresAtMs, fields: null);
            return;
        }
        if (!target.Abilities.HasFieldDeadlines)
            throw TargetAbilities.Unstorable(key, TargetAbilities.NoFieldDeadlines);
        List<(byte[], long)> fields = [];
        batch.Restore(key, WithoutDeadlines(dump.Bytes.Span, fields), expiresAtMs, fields);
    }

    private async Task<List<Reply>> AskAsync(IEnumerable<(int Database, KvValue[] Words)> commands)
    {
        var replies = await source.SendAllAsync(commands);
        if (replies.Find(static reply => reply.IsError) is { } error)
            source.Check(error, "a read");
        return replies;
    }

    /// <summary>A key with its size, or -1 if it does not exist.</summary>
    private sealed record MeasuredKey(KeyAddress Key, long Bytes)
    {
        public bool IsSmall => Bytes is >= 0 and <= MaxSmallBytes;
    }
}
