using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <content>Installs a new epoch: gathers sync sessions and tails from other replicas until they suffice.</content>
internal sealed partial class Electorate
{
    // The numbers of a damaged replica do not say what it has.
    private bool MaySkipSessions => context.UsesTerms && !IsEpochInstalled && !IsDamaged;

    /// <summary>
    /// Installs the current epoch, or schedules the sessions that it needs. A removed voter takes part too: new voters
    /// may have no other replica to get the epoch from.
    /// </summary>
    public void Check()
    {
        if (IsEpochInstalled || !context.Stage.IsServing)
            return;
        // A replica that has never had the vote needs no epoch.
        if (!registrations.IsRegistered || Self!.VoteChanges == 0)
            return;
        if (IsDamaged && StepOverGap())
            return;
        if (HasSyncedWithEnough())
            Install();
        else
            RequestMissing();
    }

    /// <summary>Notes that this replica now has everything that the donor had when the session began.</summary>
    public void OnCompleted(SyncSession session)
    {
        if (IsEpochInstalled || session.IsPartial)
            return;
        // Under another registry, the donor may still have answered questions of an earlier epoch.
        if (session.Registry != registrations.Registry.Hash)
            return;
        if (registrations.Registry.FindCurrent(session.Donor) is not { VoteChanges: > 0 } donor)
            return;
        Gather(donor.ReplicaId, session.DonorVote, session.Vector!);
    }

    /// <summary>Saves the session with a replica that has nothing which this one lacks. Commands wait for it.</summary>
    /// <param name="answer">What it has held since it knew this registry.</param>
    public void OnCaughtUp(Promise answer)
    {
        if (!MaySkipSessions || answer.Registry != Registry || !registrations.IsAgreed(answer.Replica))
            return;
        if (registrations.Registry.FindCurrent(answer.Replica) is not { VoteChanges: > 0 } donor)
            return;
        // The answer may be older than the status, and so lack what the donor has installed.
        if (peers.Find(answer.Replica) is { Ready: true } peer && !_gathered.ContainsKey(donor.ReplicaId))
            Gather(donor.ReplicaId, peer.Vote with { Epoch = 0 }, answer.Position);
    }

    /// <summary>Takes over the tail of a replica with which a session was completed.</summary>
    public void OnTail(Promise answer)
    {
        if (IsEpochInstalled || answer.Registry != Registry)
            return;
        // Only the next entry can be stored, and only together with the values that it renews.
        if (answer.Tail?.Entry.First != tail.Committed + 1 || !renewed.TryGather(answer.Replica, answer.Tail.Entry))
            return;
        _gapTail = IsDamaged ? NewestNext(_gapTail, answer.Tail) : null;
        if (tail.Accept(answer.Tail))
            Check();
    }

    /// <summary>Whether the change that this replica is installing needs a voter that is not there.</summary>
    public bool LacksEarlierVoters(Func<RegisteredReplica, bool> isThere) => IsInstalling && IsBasis(_installed)
        && !VoterChange.IsCovered(
            _installed, registrations.Registry, id => Array.Exists(_everVoted, e => e.VoterId == id && isThere(e)));

    private void Gather(ReplicaId donor, VoteState vote, VersionVector position)
    {
        if (!_gathered.ContainsKey(donor))
            _lastEntries[donor] = Math.Max(position[registrations.CommitOrigin].Number, vote.Undecided.Number);
        _gathered[donor] = vote;
        Check();
    }

    private void Install()
    {
        // This keeps the terms of this epoch above those of earlier ones.
        var promised = _gathered.Values.Select(static donor => donor.Promised).DefaultIfEmpty().Max();
        if (promised > tail.Promised)
            tail.Promise(promised);
        // A majority may have lost the promise that deposed a leader. Each leader's own promise is among those above.
        if (IsDamaged && !HasWitnesses)
            tail.Promise(new VersionStamp(tail.Promised.Clock + 1, context.Identity.Incarnation));
        tail.NoteInstalled();
        Record(_epoch);
    }

    private void RequestMissing()
    {
        foreach (var other in _everVoted)
        {
            if (other.Forgotten || peers.Find(other.Incarnation) is not { } peer)
                continue;
            var hasSynced = _gathered.TryGetValue(other.ReplicaId, out var donor);
            // A session with a peer that has installed the epoch may suffice, so it is worth repeating.
            var hasInstalledSince = peer.Vote.Epoch == _epoch && donor.Epoch != _epoch;
            if (!hasSynced && MaySkipSessions)
                RequestTail(peer);
            if (hasSynced && !tail.Includes(donor.Undecided))
                RequestTail(peer);
            else if (Gathered(other.ReplicaId) is null || hasInstalledSince)
                peer.Sync.Schedule(SyncSessionReason.Returned);
        }
    }

    // A Prepare without a term asks for the tail, and for no promise.
    private void RequestTail(Peer peer) =>
        context.Outbox.SendAtOnce(peer.Replica, new Prepare(context.Identity.Incarnation, Registry, default));

    private bool HasSyncedWithEnough()
    {
        if (HasSyncedWithAll() && (!IsDamaged || HasEveryCommit))
            return true;
        return HasSyncedWithInstalled() || HasSyncedWithMajorities();
    }

    // Needs no earlier epoch, and is the only way when a majority was forgotten or is damaged.
    private bool HasSyncedWithAll()
    {
        foreach (var one in _everVoted)
        {
            if (!IsSelf(one.ReplicaId) && Gathered(one.ReplicaId) is null)
                return false;
        }
        return true;
    }

    // A damaged replica may have lost writes of the current epoch, which a single peer need not have.
    private bool HasSyncedWithInstalled() => IsDamaged
        ? Total.IsMajority(_voters.Count(voter => Gathered(voter.ReplicaId)?.Epoch == _epoch))
        : _gathered.Keys.Any(id => Gathered(id)?.Epoch == _epoch);

    // An epoch that was installed under an earlier identity says nothing about the present contents.
    private bool IsBasis(ReplicaRegistry installed) =>
        !IsDamaged && installed.Find(context.Identity.ReplicaId) is not null;

    private bool HasSyncedWithMajorities() => IsCoveredFrom(_installed) || IsCoveredFrom(_installedAsVoter);

    private bool IsCoveredFrom(ReplicaRegistry basis) =>
        IsBasis(basis) && VoterChange.IsCovered(basis, registrations.Registry, HasAllAcknowledgedBy);

    private bool HasAllAcknowledgedBy(ReplicaId voter)
    {
        if (Array.Find(_everVoted, e => e.VoterId == voter) is not { ReplicaId: var id })
            return false;
        return IsSelf(id) || Gathered(id) is { IsDamaged: false };
    }

    // The state of a replica before its session; null until this one has all that it had.
    private VoteState? Gathered(ReplicaId id)
    {
        if (!_gathered.TryGetValue(id, out var donor))
            return null;
        // A session carries only what is applied. The donor's tail may be committed too.
        return tail.Includes(donor.Undecided) && HasValuesOf(id) ? donor : null;
    }

    // The session that brings a renewal may not bring its values.
    private bool HasValuesOf(ReplicaId id) => renewed.HasCommitted(
        registrations.Registry.Find(id)?.Incarnation ?? IncarnationId.None, Math.Min(_lastEntries[id], tail.Committed));
}
