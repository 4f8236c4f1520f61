using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Parts of strings, and reads that also write. Offsets and lengths are in bytes.</summary>
public static class KvStringCommands
{
    /// <summary>Sets a value without an expiry, and returns the previous one; null if there was none.</summary>
    public static Task<KvValue> GetAndSetAsync(
        this KvCommands kv, KvValue key, KvValue value, CancellationToken cancellation = default) =>
        kv.Write(["SET", key, value, "GET"], Value, cancellation);

    /// <summary>Deletes a key, and returns its value; null if it did not exist.</summary>
    public static Task<KvValue> GetAndDeleteAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Write(["GETDEL", key], Value, cancellation);

    /// <summary>Returns a value, and sets its time to live; null if the key does not exist.</summary>
    public static Task<KvValue> GetAndExpireAsync(
        this KvCommands kv, KvValue key, TimeSpan time, CancellationToken cancellation = default) =>
        kv.Write(["GETEX", key, "PX", Milliseconds(time)], Value, cancellation);

    /// <summary>Adds to a floating-point number, which starts at 0, and returns the sum.</summary>
    public static Task<double> IncrementFloatAsync(
        this KvCommands kv, KvValue key, double by, CancellationToken cancellation = default) =>
        kv.Write(["INCRBYFLOAT", key, by], Number, cancellation);

    /// <summary>Appends to a string, and returns its length.</summary>
    public static Task<long> StringAppendAsync(
        this KvCommands kv, KvValue key, KvValue value, CancellationToken cancellation = default) =>
        kv.Write(["APPEND", key, value], Integer, cancellation);

    /// <summary>Returns the length of a string; 0 if it does not exist.</summary>
    public static Task<long> StringLengthAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["STRLEN", key], Integer, cancellation);

    /// <summary>Returns the bytes between two offsets, inclusive. Negative offsets count from the end.</summary>
    public static Task<KvValue> StringRangeAsync(
        this KvCommands kv, KvValue key, long start, long stop = -1, CancellationToken cancellation = default) =>
        kv.Read(["GETRANGE", key, start, stop], Value, cancellation);

    /// <summary>Overwrites a part of a string, pads it with zeros if needed, and returns its length.</summary>
    public static Task<long> StringSetRangeAsync(
        this KvCommands kv, KvValue key, long offset, KvValue value, CancellationToken cancellation = default) =>
        kv.Write(["SETRANGE", key, offset, value], Integer, cancellation);
}
