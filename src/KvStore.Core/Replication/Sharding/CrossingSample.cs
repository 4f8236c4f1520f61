using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The pins that commands would need after a split, each with the first command that needed it. In memory only.
/// </summary>
public sealed class CrossingSample
{
    /// <summary>With more prefixes, their database is proposed instead. So there are at most twice as many.</summary>
    private const int MaxPrefixes = 16;

    private const int MaxPrefixBytes = 32;
    private const int MaxKeyBytes = 64;

    /// <summary>An application that has been silent for a day is taken to be gone.</summary>
    private const long RetainedMs = 24 * 60 * 60 * 1000;

    private readonly List<Entry> _entries = [];

    /// <summary>The proposals of several nodes, without those that others cover.</summary>
    public static IReadOnlyList<Crossing> Merge(IEnumerable<Crossing> crossings)
    {
        var merged = new CrossingSample();
        foreach (var crossing in crossings.OrderBy(static c => c.Prefix, StringComparer.Ordinal))
            merged.Add(crossing, nowMs: 0);
        return merged.Uncovered(PinTable.None, nowMs: 0);
    }

    /// <summary>
    /// Notes a key of a command that crosses slots; an empty one for a command on the whole database.
    /// </summary>
    public void Note(string command, int database, ReadOnlySpan<byte> key, long nowMs)
    {
        if (TryRefresh(database, key, nowMs))
            return;
        var example = Encoding.Latin1.GetString(key[..Math.Min(key.Length, MaxKeyBytes)]);
        Add(new(database, example[..PrefixLength(key)], command, example), nowMs);
    }

    /// <summary>Proposes a script's argument as a prefix, if it is the first word of a key that it used.</summary>
    public void NoteFirstWord(string command, int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> word, long nowMs)
    {
        if (PrefixLength(key) != word.Length + 1 || !key.StartsWith(word) || TryRefresh(database, word, nowMs))
            return;
        var prefix = Encoding.Latin1.GetString(word);
        Add(new(database, prefix, command, prefix), nowMs);
    }

    /// <summary>The recent proposals that no pin covers.</summary>
    public IReadOnlyList<Crossing> Uncovered(PinTable pins, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(pins);
        _entries.RemoveAll(e => nowMs - e.SeenMs > RetainedMs || pins.NumberOf(e.Crossing.Database, e.Prefix) != 0);
        return [.. _entries.Select(static e => e.Crossing).OrderBy(static c => c.Database)];
    }

    // The first word with its separator, as in "bull:". A key without one suggests an application without a namespace.
    private static int PrefixLength(ReadOnlySpan<byte> key)
    {
        for (var at = 1; at < Math.Min(key.Length, MaxPrefixBytes); at++)
        {
            if (IsInWord(key[at - 1]) && !IsInWord(key[at]))
                return at + 1;
        }
        return 0;

        static bool IsInWord(byte b) => !Ascii.IsValid(b) || char.IsAsciiLetterOrDigit((char)b);
    }

    private bool TryRefresh(int database, ReadOnlySpan<byte> key, long nowMs)
    {
        foreach (var entry in _entries)
        {
            if (entry.Crossing.Database != database || !key.StartsWith(entry.Prefix))
                continue;
            entry.SeenMs = nowMs;
            return true;
        }
        return false;
    }

    private void Add(Crossing crossing, long nowMs)
    {
        if (_entries.Exists(entry => Covers(entry.Crossing, crossing)))
            return;
        if (_entries.Count >= MaxPrefixes)
            crossing = crossing with { Prefix = "" };
        _entries.RemoveAll(entry => Covers(crossing, entry.Crossing));
        _entries.Add(new(crossing) { SeenMs = nowMs });

        static bool Covers(Crossing outer, Crossing inner) =>
            outer.Database == inner.Database && inner.Prefix.StartsWith(outer.Prefix, StringComparison.Ordinal);
    }

    private sealed class Entry(Crossing crossing)
    {
        public Crossing Crossing => crossing;

        public byte[] Prefix { get; } = Encoding.Latin1.GetBytes(crossing.Prefix);

        public long SeenMs { get; set; }
    }
}
