namespace KvStore.Core.Replication.Forgetting;

/// <summary>
/// Decides when this voter has waited long enough for an absent replica. The budget depends on what the absence holds
/// up: the collection of tombstones, a replacement, or a move of slots.
/// </summary>
internal sealed class WaitBudgets(
    ReplicaContext context, Peers peers, TombstoneBudget tombstones, Groups groups, Absences absences)
{
    /// <summary>Long enough for a reboot or a repair, after which a copy to another node would be wasted.</summary>
    private const long ReplaceAfterMs = TimeSpan.MillisecondsPerHour;

    // The replicas that took no vote when all were there.
    private ReplicaId[] _unwilling = [];

    // The count of collected tombstones, and when it last rose.
    private (long Count, long AtMs) _collected;

    private ReplicaRegistry Registry => peers.Registry;

    /// <summary>Notes the facts that later verdicts compare with.</summary>
    /// <param name="hearsAll">Whether every registered replica is heard.</param>
    public void Update(bool hearsAll)
    {
        if (_collected.Count != context.Counters.Collected)
            _collected = (context.Counters.Collected, context.ElapsedMs);
        if (hearsAll)
            _unwilling = [.. Learners()];
    }

    /// <summary>Whether this voter agrees to forget a replica now.</summary>
    public bool IsOverdue(RegisteredReplica entry)
    {
        if (IsSuperseded(entry))
            return true;
        if (absences.SilentMs(entry.ReplicaId) >= context.Settings.ForgetAfterMs)
            return true;
        return HoldsUpCollection(entry) || HoldsUpReplacement(entry) || HoldsUpSlots(entry);
    }

    // Whether it is silent, and its node has come back with other data and has loaded.
    private bool IsSuperseded(RegisteredReplica entry)
    {
        if (absences.SilentMs(entry.ReplicaId) < context.Times.TimeoutMs)
            return false;
        var namesakes = Registry.Current.Where(other => other.Name == entry.Name && other.ReplicaId != entry.ReplicaId);
        return namesakes.Any(other => other.Complete && absences.IsHeard(other.ReplicaId));
    }

    private bool HoldsUpCollection(RegisteredReplica entry) =>
        tombstones.IsSpent && AbsentMs(entry) >= PatienceMs(entry);

    private bool HoldsUpReplacement(RegisteredReplica entry)
    {
        if (context.Settings.ForgetAfterMs != ReplicaSettings.WhenNeeded)
            return false;
        if (AbsentMs(entry) < ReplaceAfterMs)
            return false;
        // A spare waits for a place in a group, a replica that has joined since for a vote, and an upgrade for all.
        return groups.HasSpare
            || Learners().Except(_unwilling).Any(absences.IsHeard)
            || context.Protocol().Offered > context.ActiveProtocol;
    }

    private bool HoldsUpSlots(RegisteredReplica entry)
    {
        // A replica that is only behind ends the wait sooner by catching up than by loading again.
        var haltedMs = Math.Max(absences.SilentMs(entry.ReplicaId), absences.StuckMs(entry.ReplicaId));
        if (haltedMs < context.Settings.SilenceMs)
            return false;
        var (slots, group) = (groups.Map, context.Settings.Group.Name);
        return slots[group].Owned != slots[group].Target || slots.Move?.DroppedBy == group;
    }

    private long AbsentMs(RegisteredReplica entry) =>
        Math.Max(absences.SilentMs(entry.ReplicaId), absences.StalledMs(entry.ReplicaId));

    private long PatienceMs(RegisteredReplica entry)
    {
        var fullMs = context.Settings.SilenceMs;
        // A collection that is still running does not wait for the replica, so there is no hurry.
        if (context.ElapsedMs - _collected.AtMs < context.Times.TimeoutMs)
            return fullMs;
        // A node that was just forgotten may have returned before the others could collect enough.
        var isBack = peers.Registrations.Forgotten.Any(
            f => f.Name == entry.Name && context.ElapsedMs - f.AtMs < fullMs / 2);
        return isBack ? fullMs / 5 : fullMs;
    }

    private IEnumerable<ReplicaId> Learners() =>
        Registry.Current.Where(static e => e is { Complete: true, VoteChanges: 0 }).Select(static e => e.ReplicaId);
}
