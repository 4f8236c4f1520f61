using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Keys of any type. With several groups, the two keys of a command need the same hash tag.</summary>
public static class KvKeyCommands
{
    /// <summary>Returns the type of a key, such as <c>string</c> or <c>zset</c>; null if it does not exist.</summary>
    public static Task<string?> GetKeyTypeAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["TYPE", key], static reply => reply.Value == "none" ? null : reply.ToString(), cancellation);

    /// <summary>Renames a key, which must exist. It replaces the destination.</summary>
    public static Task RenameAsync(
        this KvCommands kv, KvValue source, KvValue destination, CancellationToken cancellation = default) =>
        kv.Write(["RENAME", source, destination], Whole, cancellation);

    /// <summary>Renames a key, which must exist; false if the destination exists.</summary>
    public static Task<bool> RenameIfAbsentAsync(
        this KvCommands kv, KvValue source, KvValue destination, CancellationToken cancellation = default) =>
        kv.Write(["RENAMENX", source, destination], IsOne, cancellation);

    /// <summary>Copies a key; false if it does not exist, or if the destination does and is not replaced.</summary>
    public static Task<bool> CopyAsync(
        this KvCommands kv, KvValue source, KvValue destination, bool replace = false,
        CancellationToken cancellation = default) =>
        kv.Write(["COPY", source, destination, .. Flag("REPLACE", replace)], IsOne, cancellation);

    /// <summary>Sets the time at which a key expires; false if it does not exist. A past time deletes it.</summary>
    public static Task<bool> ExpireAtAsync(
        this KvCommands kv, KvValue key, DateTimeOffset time, CancellationToken cancellation = default) =>
        kv.Write(["PEXPIREAT", key, time.ToUnixTimeMilliseconds()], IsOne, cancellation);

    /// <summary>Returns the number of keys in the database.</summary>
    public static Task<long> CountKeysAsync(
        this KvCommands kv, CancellationToken cancellation = default) =>
        kv.Read(["DBSIZE"], Integer, cancellation);

    /// <summary>Serializes a value for <see cref="RestoreAsync"/>; null if the key does not exist.</summary>
    public static Task<KvValue> DumpAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["DUMP", key], Value, cancellation);

    /// <summary>Creates a key from a dump. An existing key is an error, unless it is replaced.</summary>
    public static Task RestoreAsync(
        this KvCommands kv, KvValue key, KvValue dump, TimeSpan? expiry = null, bool replace = false,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["RESTORE", key, expiry is { } time ? Milliseconds(time) : 0, dump, .. Flag("REPLACE", replace)],
            Whole,
            cancellation);
}
