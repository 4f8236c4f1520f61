using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Records;
using KvStore.Protocol.Resp;

namespace KvStore.Migration.Import.Writing;

/// <summary>The limits of the node that is imported into.</summary>
internal sealed record ImportTarget(int MaxKeyBytes, int MaxValueBytes, int MaxRequestBytes)
{
    /// <summary>An upper bound of the bytes of a request besides its key and value.</summary>
    private const int FramingBytes = 192;

    /// <summary>A node takes some tens of milliseconds to store this much, and its other clients wait.</summary>
    private const int MaxChunkBytes = 1024 * 1024;

    /// <summary>A collection up to this size is written with one command, and a larger one in such chunks.</summary>
    public int ChunkBytes => Math.Min(MaxChunkBytes, MaxPayloadBytes / 8);

    /// <summary>The longest payload of RESTORE, leaving room for a key of a usual length.</summary>
    public int MaxPayloadBytes => Math.Min(MaxValueBytes, MaxRequestBytes / 2);

    /// <summary>True if the user is known to be allowed RESTORE. Strings alone need only SET.</summary>
    public bool MayRestore { get; init; }

    /// <summary>True if the user is allowed KVDATA IMPORT.</summary>
    public bool MayImport { get; init; }

    /// <summary>Asks the node. The defaults apply if the user may not ask; the node still enforces its own.</summary>
    public static async Task<ImportTarget> AskAsync(NodeConnection connection)
    {
        var limits = await connection.SendAsync("KVDATA", "IMPORT", "CHECK");
        var usual = RequestLimits.Default;
        int Limit(string name) => (int)limits.Number(name);
        return limits.IsError
            ? new(usual.MaxKeyBytes, usual.MaxValueBytes, usual.MaxRequestBytes)
            : new(Limit("key-limit"), Limit("value-limit"), Limit("request-limit"))
            {
                MayImport = true,
                MayRestore = await MayRestoreAsync(connection),
            };
    }

    private static async Task<bool> MayRestoreAsync(NodeConnection connection) =>
        await connection.SendAsync("ACL", "WHOAMI") is { IsError: false } user
        && (await connection.SendAsync("ACL", "DRYRUN", $"{user}", "RESTORE", "key", "0", "payload")).ToString()
            == "OK";

    /// <summary>The reason to skip a key for an error that concerns only this key; null for other replies.</summary>
    public static string? SkipReasonOf(Reply reply)
    {
        if (!reply.IsError)
            return null;
        var error = reply.ToString();
        bool Has(string text) => error.Contains(text, StringComparison.Ordinal);
        return Has("BUSYKEY") ? SkipReason.Exists
            : Has("deadline has passed") ? SkipReason.Expired
            : Has("kv.limits.key") ? SkipReason.KeyTooLong
            : Has("kv.limits.value") || Has("string exceeds maximum") ? SkipReason.ValueTooLong
            : Has("kv.limits.request") ? SkipReason.RequestTooLong
            : Has("ERR Bad data format") || Has("ERR DUMP payload") || Has("ERR the payload") ? error["ERR ".Length..]
            : null;
    }

    /// <summary>The reason to skip a key for its size or that of a value; null if they fit.</summary>
    public string? ExcessOf(int keyBytes, long valueBytes) =>
        keyBytes > MaxKeyBytes ? SkipReason.KeyTooLong
            : valueBytes > MaxValueBytes ? SkipReason.ValueTooLong
            : keyBytes + valueBytes + FramingBytes > MaxRequestBytes ? SkipReason.RequestTooLong
            : null;
}
