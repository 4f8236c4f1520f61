namespace KvStore.Core.Replication.Consensus;

/// <content>
/// A voter that has lost data, and has synced with all others. Unless half of the voters are intact, a commit may be
/// lost on all of them, and only an operator can accept that.
/// </content>
internal sealed partial class Electorate
{
    // The last commit beyond a gap, before the sessions began. A later gap is only a lost message.
    private OriginMark? _gapEnd;

    /// <summary>In memory only: consent that a restart loses is asked for again.</summary>
    public bool IsLossAccepted { get; set; }

    /// <summary>True if only <see cref="IsLossAccepted"/> can give this replica its vote back.</summary>
    public bool AwaitsConsent =>
        IsDamaged && _gapEnd is { } end && !HasConsent && HasMetAll && (tail.Committed < end.Number || !HasWitnesses);

    // A node without peers starts on a damaged folder only by an operator's setting.
    private bool HasConsent =>
        IsLossAccepted || registrations.Registry.Current.All(entry => entry.ReplicaId == context.Identity.ReplicaId);

    private bool HasWitnesses =>
        2 * Voters.Count(v => _gathered.TryGetValue(v.ReplicaId, out var vote) && !vote.IsDamaged) >= Voters.Count;

    private bool HasMetAll => Array.TrueForAll(
        _everVoted, one => one.ReplicaId == context.Identity.ReplicaId || _gathered.ContainsKey(one.ReplicaId));

    private void SkipLostCommits()
    {
        if (!IsDamaged)
            return;
        if (_gapEnd is null && tail.LastBeyond != default)
            _gathered.Clear();
        var end = _gapEnd ??= tail.LastBeyond;
        if (tail.Committed < end.Number && HasConsent && HasMetAll)
            tail.SkipTo(end);
    }
}
