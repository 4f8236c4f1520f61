namespace KvStore.Simulator.Checks;

// An invariant must not skip a case silently. It calls FailUnless(excuse, message), Excuse(reason) or Omit(kind), and a
// sweep counts each. An invariant's share is the part of its judged or excused runs that were judged. A sweep fails if
// a share is below 50 %, or below 10 % with --disasters. Fewer than six excused runs never fail it, since they may be
// chance. A saved plan may need only the excuse that SavedPlanTests lists for it. The numbers below are those of
// Runs/Invariants.cs.
//
// No invariant checks the following:
// * data lost to bit rot, or a refusal to start after it or after a hole under always;
// * the order of pops;
// * under faults at leader: whether a follower shows half of a transaction;
// * with forwarding, a value that has expired by some clocks but not by the slowest;
// * whether a weak client sees half of a transaction;
// * eviction with groups or above level one, where it would look like a lost key;
// * below quorum, which side discarded its contents (scripted tests do that), and invariant 12 without durability.
//
// An omission is a kind of key or write that an invariant's model does not cover:
// * JSON documents, keys of compound commands, keys that change their type. Omitted by 5, 9 and 15, as far as they
//   follow values; the invariants about entries judge these keys.
// * Sketches and time series. Omitted by 5, 9 and 15; 38 and the invariants about entries judge them.
// * Accounts and renewed hashes. Omitted by 5; 26 and 30 judge them.
// * Elements and chunks. Omitted by 9; 15 and 5 judge them.
// * Commands between stable periods, where two leaders may disagree. Omitted by 5 at leader and on one node, and double
//   delivery.
// * Keys that expire, under faults; watched keys that any node may flush. Omitted by 5 at leader.
// * Writes that a merge or a renewal repeats. Omitted by the checks that count each write once, such as 13.
// * Merged deadlines, and the chunks of changed strings. Omitted by 31.
// * Nodes with a damaged disk. Omitted by the checks of what that disk keeps.
//
// An excuse waives a promise for a part of a run:
// * A majority lost its data, with --disasters. Left out: 5 and 24 to 26 at quorum and above, from then on, for the
//   slots that the group has had.
// * Two histories used one version, with --mishaps. Left out: 1, for that version: an entry must match either commit.
// * Another group changed its leader during a pipeline. Left out: 13, for a read of that pipeline's writes in that
//   group.
// * A token met two histories, with --mishaps. Left out: 11, since both use the same commit numbers.
// * A clock went back under keys that expire. Left out: 5 on one node, from then on, for those keys.
// * A node started during a jump, and no peer set it back. Left out: 22.
// * A lost leader had just served a blocked client, which waited on. Left out: 15 at leader, for as many elements as
//   that command asked for, pushed after it began.
// * A return was set aside after a rebalance or a flush, during an upgrade, in another database or for lack of a
//   cutoff. Left out: 31 accepts a file instead of a merge.
// * A crash or a second rebuild interrupted a return. Left out: 31, for that return.
// * A merged write replaced a collected key. Left out: 4, for that key.
// * A merge ended a stable period. Left out: 5 and 15, until the next period.
// * A repeated merge began at the watermark again. Left out: the growth of that machine's versions, for one write.
// * A command was late during a move, or in a run with disk faults. Left out: 14, for that command.
// * A history was too expensive to decide. Left out: that segment of one key's history.
// * A fork: a second cluster is founded, a group in use is founded again, a replica that an operator forgot or one that
//   loaded from it serves, or a majority of the map's acceptors is lost. Left out: stable periods from then on; for the
//   affected groups and the slots that they have had, 18, the donor's part of 19 and lost elements.
// * A fork after which the cluster does not settle within 100 s. Left out: 21 and the other checks that need rest,
//   except within groups that settle; 5 after the fork.
//
// A fork affects its own group, which need not settle. It affects all groups if that one has ever kept the slot map, or
// if a second cluster was founded.

/// <summary>How far an invariant has judged a run. Of several groups, the one that comes last here counts.</summary>
internal enum Standing
{
    /// <summary>The run's mode does not promise it.</summary>
    NotApplicable,

    /// <summary>Nothing happened that it could check.</summary>
    Idle,

    /// <summary>It checked something, and waived nothing.</summary>
    Judged,

    /// <summary>It waived its promise for some or all of the run.</summary>
    Excused,
}

/// <summary>How far one invariant has judged one run.</summary>
/// <param name="Invariant">The name of the invariant.</param>
/// <param name="Standing">How far.</param>
internal sealed record Judgement(string Invariant, Standing Standing)
{
    /// <summary>Each reason for which it waived its promise.</summary>
    public IReadOnlyList<string> Excuses { get; init; } = [];

    /// <summary>Each kind of key or write that occurred and that its model does not cover.</summary>
    public IReadOnlyList<string> Omissions { get; init; } = [];

    /// <summary>Combines the judgements of one invariant in several groups.</summary>
    public static Judgement Of(IGrouping<string, Judgement> groups) =>
        new(groups.Key, groups.Max(static group => group.Standing))
        {
            Excuses = [.. groups.SelectMany(static group => group.Excuses).Distinct(StringComparer.Ordinal)],
            Omissions = [.. groups.SelectMany(static group => group.Omissions).Distinct(StringComparer.Ordinal)],
        };
}
