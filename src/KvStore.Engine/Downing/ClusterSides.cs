namespace KvStore.Engine.Downing;

/// <summary>Counts the members that are connected to the deciding node against those that are silent.</summary>
internal sealed class ClusterSides(
    MemberView self, IReadOnlyList<MemberView> connected, IReadOnlyList<MemberView> silent)
{
    /// <summary>Whether this side has most members, or most voters of a group. Both sides may.</summary>
    public bool IsKept => HasMostMembers() || Groups(connected).Any(HasMostVoters);

    /// <summary>
    /// Whether a join or a leave waits, and should not wait for <c>stable-after</c>. A silent majority of a group may
    /// be serving elsewhere, and two clusters take long to merge, so only a stopped group justifies downing that.
    /// </summary>
    public bool IsUrgent =>
        connected.Any(static member => member.Status != MemberStatus.Up)
        && (Groups(connected).Any(AwaitsAdmission) || !Groups(silent).Any(g => 2 * Count(silent, g) > Size(g)));

    /// <summary>
    /// Whether a silent member may be downed before a failure detector suspects it, which takes about five seconds. Its
    /// group must keep a majority without it.
    /// </summary>
    public bool CanDoWithout(MemberView member) => member.VotesIn is { } group
        ? HasMostVoters(group) && ((member.IsUnheard && IsUrgent) || AwaitsAdmission(group))
        : member.IsUnheard && IsKept && IsUrgent;

    private static IEnumerable<string> Groups(IEnumerable<MemberView> members) =>
        members.Select(static member => member.VotesIn).OfType<string>().Distinct(StringComparer.Ordinal);

    private static int Count(IEnumerable<MemberView> members, string group) =>
        members.Count(member => member.IsCounted && member.VotesIn == group);

    // Removed voters are left out. A majority of all voters is a majority of the others too.
    private int Size(string group) => Count(connected, group) + Count(silent, group);

    // Only a joining node itself knows whether it is a voter. A new node must not turn a minority into a majority.
    private int Joining(string group) => self.IsJoining && self.VotesIn == group
        ? connected.Count(member => member.IsJoining && member.VotesIn == group)
        : 0;

    private bool HasMostVoters(string group) =>
        Size(group) > 0 && 2 * (Count(connected, group) + Joining(group)) > Size(group);

    private bool AwaitsAdmission(string group) =>
        HasMostVoters(group)
        && 2 * Count(connected.Where(static member => !member.HasSuccessor), group) <= Size(group) + Joining(group);

    private bool HasMostMembers()
    {
        List<UniqueAddress> here = [.. connected.Where(static m => m.IsCounted).Select(static m => m.Node)];
        List<UniqueAddress> there = [.. silent.Where(static m => m.IsCounted).Select(static m => m.Node)];
        return there.Count == 0
            || here.Count > there.Count
            || (here.Count == there.Count && here.Min()!.CompareTo(there.Min()) < 0);
    }
}
