using KvStore.Core.Binary;
using KvStore.Core.Log;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// One thing that the log or a snapshot remembers. Each is idempotent, and applying them in the order of the log, any
/// prefix and any repetition included, gives a state that the replica was in or could have been in.
/// </summary>
public closed record LogItem : ILogItem
{
    /// <inheritdoc/>
    public void Write(ByteWriter buffer) => LogItemCodec.Write(buffer, this);
}

/// <summary>Mutations of an origin, one's own or another's, as they were applied.</summary>
public sealed record MutationsItem(Mutations Message) : LogItem;

/// <summary>Entries outside the numbered stream: of a transfer, a repair, or a snapshot's chunk.</summary>
/// <param name="Count">How many.</param>
/// <param name="Records">As many <see cref="EntryRecord"/>s with their incarnation ids (written for origin 0).</param>
public sealed record EntriesItem(int Count, ReadOnlyMemory<byte> Records) : LogItem
{
    internal static EntriesItem Of(in EntryRecord record)
    {
        var records = new RecordBuffer();
        records.Add(record, IncarnationId.None);
        return new(Count: 1, records.Take());
    }
}

/// <summary>The flush version of all databases is at least this.</summary>
public record FlushVersionItem(VersionStamp Version) : LogItem
{
    /// <summary>The flush.</summary>
    public virtual FlushBound Flush => new(Version);

    /// <summary>The item of a flush.</summary>
    public static FlushVersionItem Of(FlushBound flush) =>
        flush.Database is { } only ? new DatabaseFlushItem(flush.Version, only) : new FlushVersionItem(flush.Version);
}

/// <summary>The flush version of one database is at least this.</summary>
public sealed record DatabaseFlushItem(VersionStamp Version, int Database) : FlushVersionItem(Version)
{
    /// <inheritdoc/>
    public override FlushBound Flush => new(Version, Database);
}

/// <summary>What is before this item dominates everything the vector covers: applied = max(applied, vector).</summary>
public sealed record CoveredItem(VersionVector Vector) : LogItem;

/// <summary>
/// What is before this item holds mutations of an origin that lie beyond a gap, where no vector reaches. A snapshot
/// also has one from 1 on for each closed origin without a gap, which keeps its clock.
/// </summary>
/// <param name="Origin">The origin.</param>
/// <param name="First">Number of the first.</param>
/// <param name="Last">Number of the last.</param>
/// <param name="Clock">The clock of the last one's version.</param>
public sealed record BeyondItem(IncarnationId Origin, long First, long Last, ulong Clock) : LogItem;

/// <summary>No version above this has left the node before a greater clock reservation was synced.</summary>
public sealed record ClockReservationItem(ulong Clock) : LogItem;

/// <summary>A step forward of the wall clock that is not followed yet.</summary>
/// <param name="StepMs">Its size.</param>
/// <param name="UntilMs">No node follows it before this Unix time, counted without the step.</param>
public sealed record ClockStepItem(long StepMs, long UntilMs) : LogItem;

/// <summary>A time marker: the items up to the next one were logged from this time on.</summary>
public sealed record TimeItem(long UnixMs) : LogItem;

/// <summary>Tells the history of a flush whose mutations do not identify it.</summary>
/// <param name="First">The version of its first mutation, which follows in the log unless it was undone.</param>
/// <param name="Database">Null for all.</param>
public sealed record FlushMarkerItem(VersionStamp First, int? Database) : LogItem;

/// <summary>
/// No client is told of a mutation of <paramref name="Origin"/> above <paramref name="After"/> before one of the
/// <paramref name="Witnesses"/> has it. Without witnesses, it ends the earlier item's promise.
/// </summary>
public sealed record CopyWaitItem(IncarnationId Origin, long After, IReadOnlyCollection<IncarnationId> Witnesses)
    : LogItem;

/// <summary>Everything before is void: the replica discarded its state.</summary>
public sealed record RebuildItem : LogItem;

/// <summary>As which store the data goes on from here.</summary>
/// <param name="ReplicaId">The identity of the data.</param>
/// <param name="BeginsRebuild">
/// The contents before were given up: a start neither serves them, nor claims anything of them, nor registers as the
/// store that had them. False in a snapshot, whose claims are those of the store.
/// </param>
public sealed record IdentityItem(ReplicaId ReplicaId, bool BeginsRebuild) : LogItem;

/// <summary>The keyspace is complete from here on: the replica had loaded.</summary>
public sealed record ReadyItem : LogItem;

/// <summary>
/// A keyspace that is not complete yet comes from here on, of replicas that had collected this: where a start finds
/// that they have collected no more, it goes on with what it has.
/// </summary>
public sealed record LoadingItem(VersionVector Collected, ulong Clock) : LogItem;

/// <summary>Tombstones up to the clock may have been collected; every replica had synced the vector.</summary>
public sealed record CollectedItem(VersionVector Vector, ulong Clock) : LogItem;

/// <summary>
/// These values had expired: clients may have been told so, and no later start shows them, whatever its wall clock
/// says. Only the peers' time overrules that.
/// </summary>
public sealed record ExpiredItem(ExpiryBound Bound) : LogItem;

/// <summary>These values had expired on every replica, and nothing brings them back.</summary>
public sealed record FinalExpiryItem(ExpiryBound Bound) : LogItem;

/// <summary>
/// What is before this item holds all that the other voters of an epoch held when that began: this replica votes.
/// </summary>
public sealed record VoterItem(ulong Epoch) : LogItem;

/// <summary>This replica accepts no entry of a lower term.</summary>
public sealed record PromiseItem(VersionStamp Term) : LogItem;

/// <summary>An entry that this replica has proposed or accepted. It is applied only once it is committed.</summary>
public sealed record TailItem(Proposal Proposal) : LogItem;

/// <summary>The state of the replica registry, whose own codec knows what the bytes mean.</summary>
public sealed record RegistryItem(ReadOnlyMemory<byte> State) : LogItem;

/// <summary>The head of a <see cref="DefinitionSet"/>. A later item replaces an earlier one.</summary>
public sealed record UsersItem(ReadOnlyMemory<byte> State) : LogItem
{
    internal DefinitionSet ApplyTo(DefinitionSet set) => set.WithHead(DefinitionSet.Decode(State));
}

/// <summary>Indexes and aliases of a split <see cref="DefinitionSet"/>.</summary>
/// <param name="Indexes">Their last changes.</param>
/// <param name="IsWhole">True if they replace the earlier ones; false if they are merged.</param>
public sealed record IndexesItem(IndexTree Indexes, bool IsWhole) : LogItem
{
    internal DefinitionSet ApplyTo(DefinitionSet set) =>
        IsWhole ? set.Split().WithIndexes(Indexes) : set.Split().Merge(Indexes);
}

/// <summary>The slot map, and this replica's vote on the next one. A later item replaces an earlier one.</summary>
public sealed record SlotMapItem(SlotMap Map, MapVote Vote) : LogItem;

/// <summary>The protocol versions of this replica. Every build must be able to read it, so it never changes.</summary>
/// <param name="Required">Later items may have formats of this version, so a build that lacks it stops here.</param>
/// <param name="Cluster">As in <see cref="ProtocolReport"/>.</param>
/// <param name="Active">The active version of that cluster.</param>
public sealed record ProtocolItem(byte Required, ulong Cluster, byte Active) : LogItem
{
    /// <summary>The version that is known to be active in a cluster; 0 for none that this build speaks.</summary>
    public byte ActiveIn(ulong cluster) => cluster == Cluster && Active >= ProtocolVersion.Oldest ? Active : default;
}
