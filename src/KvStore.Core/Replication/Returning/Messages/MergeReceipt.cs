using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Records that a returning replica has merged an origin's writes. It travels as a forgotten entry of the registry,
/// which bounds the receipts and keeps its format: the number is in the place of the donor.
/// </summary>
/// <param name="Cutoff">The origin, and the clock up to which its writes were merged.</param>
/// <param name="Last">The version of the merge's last mutation.</param>
/// <param name="Number">The number of that mutation.</param>
internal sealed record MergeReceipt(VersionStamp Cutoff, VersionStamp Last, long Number)
{
    public RegisteredReplica Entry => new(
        new(~(Cutoff.Incarnation.Value ^ Last.Incarnation.Value)), Name: "", Last.Incarnation, Last.Clock,
        new((ulong)Number), Durable: false, Complete: false, Forgotten: true) { Cutoff = Cutoff };

    /// <summary>The receipt that an entry stores; null if it is a replica.</summary>
    public static MergeReceipt? Of(RegisteredReplica entry) =>
        entry.IsForgottenByVote && entry.ReplicaId.Value == ~(entry.Cutoff.Incarnation.Value ^ entry.Incarnation.Value)
            ? new(entry.Cutoff, new(entry.Clock, entry.Incarnation), (long)entry.Donor.Value)
            : null;

    public static IEnumerable<MergeReceipt> In(ReplicaRegistry registry) =>
        registry.Entries.Select(Of).OfType<MergeReceipt>();
}
