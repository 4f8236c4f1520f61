using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>One replica that may hold data, whether it is in the cluster now or not.</summary>
/// <param name="ReplicaId">The identity of its data; one that gives up its contents goes on under another.</param>
/// <param name="Name">Its <c>kv.node.name</c>.</param>
/// <param name="Incarnation">Its current process, which is the origin of what it accepts.</param>
/// <param name="Clock">When the entry was written, as a hybrid clock: the last one of a store wins.</param>
/// <param name="Donor">The store from which it loaded, which knew it by then; 0 for the one with which the generation
/// began.</param>
/// <param name="Durable">Its data outlives its process.</param>
/// <param name="Complete">It has loaded; one that has not has accepted nothing yet.</param>
/// <param name="Forgotten">It holds nothing that counts any more. Final: no later entry of the store takes it
/// back.</param>
public sealed record RegisteredReplica(
    ReplicaId ReplicaId,
    string Name,
    IncarnationId Incarnation,
    ulong Clock,
    ReplicaId Donor,
    bool Durable,
    bool Complete,
    bool Forgotten)
{
    /// <summary>
    /// How often it was given the vote or lost it: it votes while this is odd. It only grows, so the later of two
    /// entries is known whoever has written them.
    /// </summary>
    public int VoteChanges { get; init; }

    /// <summary>Whether levels above one ask it.</summary>
    public bool Votes => VoteChanges % 2 != 0;

    /// <summary>If the voters forgot it: its process then, and the clock up to which they had its writes.</summary>
    public VersionStamp Cutoff { get; init; }

    /// <summary>Whether a majority of the voters forgot it, and not an operator.</summary>
    public bool IsForgottenByVote => Cutoff != VersionStamp.None;

    /// <summary>It is forgotten, but its vote stays reserved until it returns or another replica takes it.</summary>
    public bool KeepsVote { get; init; }

    /// <summary>For a voter that was forgotten and has returned, its first identity; otherwise none.</summary>
    public ReplicaId FirstId { get; init; }

    /// <summary>Its identity as a voter, which a return does not change.</summary>
    public ReplicaId VoterId => FirstId == ReplicaId.None ? ReplicaId : FirstId;

    /// <summary>It is forgotten together with its vote.</summary>
    public bool IsGone => Forgotten && !KeepsVote;

    // Every field takes part, so that two replicas that see unlike entries of one clock choose the same.
    internal static readonly Comparer<RegisteredReplica> ByAge = Comparer<RegisteredReplica>.Create(static (a, b) =>
    {
        var order = (a.Clock, a.Incarnation, a.ReplicaId, a.Donor, a.Complete, a.Durable)
            .CompareTo((b.Clock, b.Incarnation, b.ReplicaId, b.Donor, b.Complete, b.Durable));
        return order != 0 ? order : string.CompareOrdinal(a.Name, b.Name);
    });
}
