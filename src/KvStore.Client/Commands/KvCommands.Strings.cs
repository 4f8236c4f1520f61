namespace KvStore.Client;

/// <summary>Whether a value is set that is there already, or is not.</summary>
public enum SetWhen
{
    /// <summary>In any case.</summary>
    Always,

    /// <summary>Only where the key does not exist. Two nodes may both grant it at the same moment.</summary>
    Absent,

    /// <summary>Only where the key exists.</summary>
    Present,
}

/// <content>Strings, and keys of any type.</content>
public abstract partial class KvCommands
{
    /// <summary>Returns the value of a key; null where it does not exist.</summary>
    public Task<KvValue> GetAsync(KvValue key, CancellationToken cancellation = default) =>
        Read(["GET", key], Value, cancellation);

    /// <summary>Returns the values of keys, in their order.</summary>
    public Task<KvValue[]> GetAsync(KvValue[] keys, CancellationToken cancellation = default) =>
        Read(["MGET", .. keys], Values, cancellation);

    /// <summary>Sets the value of a key; false where <paramref name="when"/> does not hold.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">How long the key lives; without end unless it is given.</param>
    /// <param name="when">What must be so.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    public Task<bool> SetAsync(
        KvValue key,
        KvValue value,
        TimeSpan? expiry = null,
        SetWhen when = SetWhen.Always,
        CancellationToken cancellation = default)
    {
        KvValue[] command = (expiry, when) switch
        {
            (null, SetWhen.Always) => ["SET", key, value],
            (null, _) => ["SET", key, value, Word(when)],
            ({ } time, SetWhen.Always) => ["SET", key, value, "PX", Milliseconds(time)],
            ({ } time, _) => ["SET", key, value, Word(when), "PX", Milliseconds(time)],
        };
        return Write(command, static reply => reply.Kind != ReplyKind.Null, cancellation);
    }

    /// <summary>Sets several keys at once: no reader of this node sees a part of them.</summary>
    public Task SetAsync(
        IEnumerable<KeyValuePair<KvValue, KvValue>> values, CancellationToken cancellation = default) =>
        Write(["MSET", .. Flat(values)], static _ => true, cancellation);

    /// <summary>Adds to the integer under a key, which begins with 0, and returns the sum.</summary>
    public Task<long> IncrementAsync(KvValue key, long by = 1, CancellationToken cancellation = default) =>
        Write(["INCRBY", key, by], Integer, cancellation);

    /// <summary>Deletes a key; false where it did not exist.</summary>
    public Task<bool> DeleteAsync(KvValue key, CancellationToken cancellation = default) =>
        Write(["DEL", key], IsOne, cancellation);

    /// <summary>Deletes keys, and returns how many of them existed.</summary>
    public Task<long> DeleteAsync(KvValue[] keys, CancellationToken cancellation = default) =>
        Write(["DEL", .. keys], Integer, cancellation);

    /// <summary>Whether a key exists.</summary>
    public Task<bool> ExistsAsync(KvValue key, CancellationToken cancellation = default) =>
        Read(["EXISTS", key], IsOne, cancellation);

    /// <summary>Has a key expire after <paramref name="time"/>; false where it does not exist.</summary>
    public Task<bool> ExpireAsync(KvValue key, TimeSpan time, CancellationToken cancellation = default) =>
        Write(["PEXPIRE", key, Milliseconds(time)], IsOne, cancellation);

    /// <summary>Has a key live without end; false where it does so already, or does not exist.</summary>
    public Task<bool> PersistAsync(KvValue key, CancellationToken cancellation = default) =>
        Write(["PERSIST", key], IsOne, cancellation);

    /// <summary>Returns how long a key still lives; null where it has no end, or does not exist.</summary>
    public Task<TimeSpan?> GetTimeToLiveAsync(KvValue key, CancellationToken cancellation = default) => Read(
        ["PTTL", key],
        static reply => Integer(reply) is >= 0 and var ms ? TimeSpan.FromMilliseconds(ms) : (TimeSpan?)null,
        cancellation);

    private static KvValue Word(SetWhen when) => when == SetWhen.Absent ? "NX" : "XX";

    internal static IEnumerable<KvValue> Flat(IEnumerable<KeyValuePair<KvValue, KvValue>> pairs) =>
        pairs.SelectMany(static pair => (KvValue[])[pair.Key, pair.Value]);
}
