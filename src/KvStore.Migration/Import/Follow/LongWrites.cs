using KvStore.Client;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Splits a write of a string that the target can store, but not take as one argument. A source replicates only writes
/// that took effect, so their conditions need no check.
/// </summary>
internal static class LongWrites
{
    public static bool IsLong(KvValue[] words, ImportTarget limits) =>
        Array.Exists(words, word => word.Length > limits.MaxPayloadBytes);

    /// <summary>Commands with the same effect; the command itself if it is short, or cannot be split.</summary>
    public static IEnumerable<KvValue[]> Split(KvValue[] words, ImportTarget limits)
    {
        var size = Math.Max(limits.ChunkBytes, 1);
        return !IsLong(words, limits) ? [words] : (words[0].ToString(), words) switch
        {
            ("SET" or "SETNX" or "GETSET", [_, var key, var value, .. var options]) => Set(key, value, options),
            ("MSET" or "MSETNX", _) => SetAll(words[1..], []),
            ("MSETEX", _) when 2 + (2 * (int)ReplicatedCommand.NumberAt(words, 1)) is var end =>
                SetAll(words[2..end], words[end..]),
            ("APPEND", [_, var key, var value]) => Parts(value).Select(part => (KvValue[])["APPEND", key, part]),
            ("SETRANGE", [_, var key, _, var value]) => Parts(value).Select((part, i) =>
                (KvValue[])["SETRANGE", key, ReplicatedCommand.NumberAt(words, 2) + ((long)i * size), part]),
            _ => [words],
        };

        IEnumerable<KvValue[]> SetAll(KvValue[] pairs, KvValue[] options) =>
            pairs.Chunk(2).SelectMany(pair => Set(pair[0], pair[^1], options));

        IEnumerable<KvValue[]> Set(KvValue key, KvValue value, KvValue[] options) => Parts(value)
            .Select(KvValue[] (part, i) => i == 0 ? ["SET", key, part, .. ExpiryOf(options)] : ["APPEND", key, part]);

        IEnumerable<KvValue> Parts(KvValue value)
        {
            var rest = value.AsMemory();
            for (; rest.Length > size; rest = rest[size..])
                yield return rest[..size];
            yield return rest;
        }
    }

    private static KvValue[] ExpiryOf(KvValue[] options) => options is [] ? []
        : options[0].ToString().ToUpperInvariant() switch
        {
            "PXAT" => options[..2],
            "KEEPTTL" => options[..1],
            "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE" => ExpiryOf(options[2..]),
            _ => ExpiryOf(options[1..]),
        };
}
