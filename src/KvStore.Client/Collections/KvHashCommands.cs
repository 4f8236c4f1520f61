using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Field expiry, and the hash commands that <see cref="KvCommands"/> lacks.</summary>
public static class KvHashCommands
{
    /// <summary>Returns the names of all fields.</summary>
    public static Task<KvValue[]> HashFieldsAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["HKEYS", key], Values, cancellation);

    /// <summary>Returns the values of all fields.</summary>
    public static Task<KvValue[]> HashValuesAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["HVALS", key], Values, cancellation);

    /// <summary>Sets a field; false if it exists.</summary>
    public static Task<bool> HashSetIfAbsentAsync(
        this KvCommands kv, KvValue key, KvValue field, KvValue value, CancellationToken cancellation = default) =>
        kv.Write(["HSETNX", key, field, value], IsOne, cancellation);

    /// <summary>Adds to the floating-point number in a field, which starts at 0, and returns the sum.</summary>
    public static Task<double> HashIncrementFloatAsync(
        this KvCommands kv, KvValue key, KvValue field, double by, CancellationToken cancellation = default) =>
        kv.Write(["HINCRBYFLOAT", key, field, by], Number, cancellation);

    /// <summary>Deletes fields, and returns their values, with null for a field that did not exist.</summary>
    public static Task<KvValue[]> HashGetAndDeleteAsync(
        this KvCommands kv, KvValue key, KvValue[] fields, CancellationToken cancellation = default) =>
        kv.Write(["HGETDEL", key, "FIELDS", fields.Length, .. fields], Values, cancellation);

    /// <summary>Sets fields and their time to live in one step.</summary>
    public static Task HashSetAndExpireAsync(
        this KvCommands kv, KvValue key, Dictionary<KvValue, KvValue> fields, TimeSpan time,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["HSETEX", key, "PX", Milliseconds(time), "FIELDS", fields.Count, .. Flat(fields)],
            Whole,
            cancellation);

    /// <summary>Sets the time to live of fields; false for each that does not exist.</summary>
    public static Task<bool[]> HashExpireAsync(
        this KvCommands kv, KvValue key, KvValue[] fields, TimeSpan time, CancellationToken cancellation = default) =>
        kv.Write(["HPEXPIRE", key, Milliseconds(time), "FIELDS", fields.Length, .. fields], AreChanged, cancellation);

    /// <summary>
    /// Sets the time at which fields expire; false for each that does not exist. A past time deletes them.
    /// </summary>
    public static Task<bool[]> HashExpireAtAsync(
        this KvCommands kv, KvValue key, KvValue[] fields, DateTimeOffset time,
        CancellationToken cancellation = default) =>
        kv.Write(
            ["HPEXPIREAT", key, Math.Max(0, time.ToUnixTimeMilliseconds()), "FIELDS", fields.Length, .. fields],
            AreChanged,
            cancellation);

    /// <summary>Removes the expiry of fields; false for each that has none or does not exist.</summary>
    public static Task<bool[]> HashPersistAsync(
        this KvCommands kv, KvValue key, KvValue[] fields, CancellationToken cancellation = default) =>
        kv.Write(["HPERSIST", key, "FIELDS", fields.Length, .. fields], AreChanged, cancellation);

    /// <summary>Returns the time to live of fields; null for each that has no expiry or does not exist.</summary>
    public static Task<TimeSpan?[]> HashGetTimeToLiveAsync(
        this KvCommands kv, KvValue key, KvValue[] fields, CancellationToken cancellation = default) =>
        kv.Read(
            ["HPTTL", key, "FIELDS", fields.Length, .. fields],
            static reply => Each(reply, TimeToLive),
            cancellation);

    private static bool[] AreChanged(Reply reply) => Each(reply, static code => Integer(code) > 0);

    private static TimeSpan? TimeToLive(Reply reply) =>
        NaturalOrNull(reply) is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
}
