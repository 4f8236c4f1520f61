using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Simulator.Ledgers;

/// <summary>What the ledger has taken down, found by key and by version.</summary>
internal sealed class KeyHistories
{
    private readonly List<KeyHistory> _keys = [];
    private readonly Dictionary<string, KeyHistory> _byText = new(StringComparer.Ordinal);
    private readonly Dictionary<VersionStamp, Written> _byVersion = [];

    // A backdated tombstone borrows its clock, and the further members of a run have the version of the first. So these
    // versions are unique only within a key.
    private readonly Dictionary<(VersionStamp Version, string Key), Written> _borrowed = [];
    private readonly Dictionary<string, List<ExpiryRule>> _rules = new(StringComparer.Ordinal);

    /// <summary>Commits with the version of an earlier one. The leaders of a fork stamp for the same origin.</summary>
    public List<Written> Twins { get; } = [];

    /// <summary>All keys that were ever written, in the order of their first writes.</summary>
    public IReadOnlyList<KeyHistory> All => _keys;

    /// <summary>Takes in what was accepted. A known version adds nothing, except to <see cref="Twins"/>.</summary>
    public void Add(Written written)
    {
        var isNew = written.Index > 0 || written.WrittenClock > written.Version.Clock
            ? _borrowed.TryAdd((written.Version, written.Key), written)
            : _byVersion.TryAdd(written.Version, written);
        if (!isNew && written.IsCommitted)
            Twins.Add(written);
        if (!(isNew || written.IsCommitted) || written.Kind == RecordKind.Flush)
            return;
        Of(written.Key).Add(written);
        if (written.Rule.Exists)
            Of(written.Key).Rules.Add(written.Rule);
        if (Covering.IsFieldDeadline(written.Key))
            Of(Covering.FieldOf(written.Key)).FieldRules.Add(new(written.Version, written.ExpiresAtMs, 0, 0));
    }

    /// <summary>What carries a version; null when it was never seen to be accepted.</summary>
    public Written? Find(VersionStamp version, string key) =>
        _borrowed.GetValueOrDefault((version, key)) ?? _byVersion.GetValueOrDefault(version);

    /// <summary>The history of a key; null when nothing was ever written to it.</summary>
    public KeyHistory? Find(string key) => _byText.GetValueOrDefault(key);

    /// <summary>The history of a key that was written.</summary>
    public KeyHistory Of(string key)
    {
        if (_byText.TryGetValue(key, out var history))
            return history;
        var expiry = Covering.ExpiryOf(key);
        _rules.TryAdd(expiry, []);
        history = new KeyHistory(_keys.Count, key, Encoding.Latin1.GetBytes(key)) { Rules = _rules[expiry] };
        _keys.Add(history);
        _byText.Add(key, history);
        history.Covering = [.. Covering.NamesFor(key).Select(Of)];
        return history;
    }
}
