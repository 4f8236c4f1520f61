using KvStore.Core.Replication.Messages;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// All that was ever written to one key, in the order in which it was taken down, which need not be that of the
/// versions.
/// </summary>
/// <param name="index">Of the key, from 0 in the order of the first writes.</param>
/// <param name="text">The key.</param>
/// <param name="bytes">The key.</param>
internal sealed class KeyHistory(int index, string text, byte[] bytes)
{
    private readonly List<Written> _writes = [];

    public int Index => index;

    public string Text => text;

    public ReadOnlySpan<byte> Bytes => bytes;

    /// <summary>The histories of the entries that may cover it.</summary>
    public IReadOnlyList<KeyHistory> Covering { get; set; } = [];

    /// <summary>The expiry entries that were written for its key; one list for the key and all its members.</summary>
    public List<Core.Versioning.ExpiryRule> Rules { get; init; } = [];

    /// <summary>The deadline entries of a field, which govern it as an expiry entry governs a string.</summary>
    public List<Core.Versioning.ExpiryRule> FieldRules { get; } = [];

    /// <summary>Everything written to it.</summary>
    public IReadOnlyList<Written> Writes => _writes;

    public void Add(Written written) => _writes.Add(written);

    /// <summary>
    /// Whether a keyspace that lacks the key may have forgotten what was there: that, or something newer, was a
    /// deletion or has expired, or something newer has covered it, and is old enough to be collected.
    /// </summary>
    /// <param name="known">What was there.</param>
    /// <param name="collectedClock">Up to where tombstones are removed.</param>
    /// <param name="latestMs">The latest that any clock has shown.</param>
    public bool MayBeForgotten(Core.Versioning.VersionStamp known, ulong collectedClock, long latestMs)
    {
        // The newest are at the end, more or less.
        for (var i = _writes.Count - 1; i >= 0; i--)
        {
            var written = _writes[i];
            if (written.Version >= known && written.WrittenClock <= collectedClock && IsOver(written, latestMs))
                return true;
        }
        return Covering.Any(
            covering => covering._writes.Exists(w => w.Version >= known && w.Version.Clock <= collectedClock));
    }

    /// <summary>Every deadline that a replica may give one of its values; 0 for never.</summary>
    public IEnumerable<long> DeadlinesOf(Written written) => Rules.Concat(FieldRules)
        .Select(rule => rule.DeadlineOf(written.Version, written.ExpiresAtMs)).Prepend(written.ExpiresAtMs);

    /// <summary>Whether a renewal may bring back the value of this version after it has expired.</summary>
    public bool MayBeRenewed(Core.Versioning.VersionStamp version) =>
        Rules.Concat(FieldRules).Any(rule => rule.Governs(version));

    private bool IsOver(Written written, long latestMs) =>
        written.Kind == RecordKind.Deleted
        || written.Rule.Exists
        || DeadlinesOf(written).Any(deadlineMs => deadlineMs != 0 && deadlineMs <= latestMs);
}
