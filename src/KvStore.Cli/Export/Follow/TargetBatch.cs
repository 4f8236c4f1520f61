using KvStore.Client;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Export.Follow;

/// <summary>The writes of some keys, with their entries in the sorted sets of <see cref="ExportCheckpoint"/>.</summary>
internal sealed class TargetBatch
{
    private readonly List<KvValue[]> _writes = [];
    private readonly List<KvValue> _due = [];
    private readonly List<KvValue> _lasting = [];
    private readonly List<KvValue> _written = [];
    private readonly List<KvValue[]> _deferrals = [];
    private int _database;

    public void Delete(KeyAddress key) => Write(key, dueAtMs: null, ["UNLINK", key.Name]);

    /// <summary>Replaces a key, with held deadlines.</summary>
    /// <param name="key">The key.</param>
    /// <param name="payload">Its value, without deadlines.</param>
    /// <param name="expiresAtMs">Its deadline, or -1.</param>
    /// <param name="fields">The deadlines of a hash's fields.</param>
    public void Restore(KeyAddress key, KvValue payload, long expiresAtMs, List<(byte[] Name, long AtMs)>? fields)
    {
        var (heldMs, dueAtMs) = expiresAtMs < 0 ? (0L, (long?)null) : (HeldDeadlines.Hold(expiresAtMs), expiresAtMs);
        if (fields is [_, ..])
            dueAtMs = Math.Min(dueAtMs ?? long.MaxValue, fields.Min(static field => field.AtMs));
        Write(key, dueAtMs, ["RESTORE", key.Name, heldMs, payload, "REPLACE", "ABSTTL"]);
        if (fields is null)
            return;
        foreach (var (name, atMs) in fields)
            _writes.Add(["HPEXPIREAT", key.Name, HeldDeadlines.Hold(atMs), "FIELDS", 1, name]);
    }

    /// <summary>Leaves a key to <see cref="LargeKeys"/>. Its old copy stays, and is not due meanwhile.</summary>
    public void Defer(KeyAddress key, long staleSinceMs)
    {
        _deferrals.Add(["ZADD", ExportCheckpoint.LargeKey, "NX", staleSinceMs, key.ToMember()]);
        _deferrals.Add(["ZADD", ExportCheckpoint.DueKey, "XX", "+inf", key.ToMember()]);
    }

    /// <summary>An error stops a batch, so a key is listed before it gets a deadline, and unlisted after.</summary>
    public List<KvValue[]> ToCommands() =>
    [
        .. _deferrals,
        .. Variadic("ZADD", ExportCheckpoint.DueKey, _due),
        .. _writes,
        ["SELECT", 0],
        .. Variadic("ZREM", ExportCheckpoint.DueKey, _lasting),
        .. Variadic("ZREM", ExportCheckpoint.LargeKey, _written),
    ];

    private static IEnumerable<KvValue[]> Variadic(string command, string key, List<KvValue> words) =>
        words.Chunk(2 * ExportTarget.MaxMembersPerCommand).Select(some => (KvValue[])[command, key, .. some]);

    private void Write(KeyAddress key, long? dueAtMs, KvValue[] command)
    {
        if (key.Database != _database)
            _writes.Add(["SELECT", _database = key.Database]);
        _writes.Add(command);
        var member = key.ToMember();
        _written.Add(member);
        if (dueAtMs is { } score)
            _due.AddRange(score, member);
        else
            _lasting.Add(member);
    }
}
