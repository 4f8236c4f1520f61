using KvStore.Commands.Access;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.AntiEntropy;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Replicas;

/// <summary>
/// Shows one replica to commands, through the interfaces that they know. It keeps nothing of its own, and is the only
/// type here that knows a <see cref="Replica"/>.
/// </summary>
public sealed class ReplicaViews
    : IReplicationView, IDigestView, IConflictView, IObservedKeyspace, ITransactions, IUserStore, IVoters
{
    private readonly Replica _replica;

    /// <summary>Shows <paramref name="replica"/>.</summary>
    public ReplicaViews(Replica replica)
    {
        ArgumentNullException.ThrowIfNull(replica);
        _replica = replica;
        Databases =
        [
            .. Enumerable.Range(0, StorageKey.Databases).Select(database => new DatabaseView(replica.Data, database)),
        ];
        Observers = new KeyspaceObservers(observer => replica.Data.Observer = observer);
    }

    /// <summary>The databases, from 0 to 15.</summary>
    public IReadOnlyList<IKeyspace> Databases { get; }

    /// <summary>Those who are told of every change.</summary>
    public KeyspaceObservers Observers { get; }

    /// <inheritdoc/>
    public ReplicaCounters Counters => _replica.Counters;

    /// <inheritdoc/>
    public long Evicted => _replica.Counters.Evicted;

    /// <inheritdoc/>
    public IReadOnlyList<PeerView> Peers => _replica.Peers;

    /// <inheritdoc/>
    public SyncSessionView? CurrentSyncSession => _replica.CurrentSyncSession;

    /// <inheritdoc/>
    public IReadOnlyList<RegisteredView> AwaitedForCollection => _replica.AwaitedForCollection;

    /// <inheritdoc/>
    public long LastNumber => _replica.LastNumber;

    /// <inheritdoc cref="IReplicationView.EntryCount"/>
    public long EntryCount => _replica.Data.EntryCount;

    /// <inheritdoc/>
    public long Tombstones => _replica.Data.Tombstones;

    /// <inheritdoc/>
    public long ElapsedMs => _replica.ElapsedMs;

    /// <inheritdoc/>
    public int OriginsWithGaps => _replica.OriginsWithGaps;

    /// <inheritdoc/>
    public int OpenOrigins => _replica.OpenOrigins.Count;

    /// <inheritdoc/>
    public int OpenPromises => _replica.OpenPromises;

    /// <inheritdoc/>
    public int SuspectSlots => _replica.SuspectSlots.Count;

    /// <inheritdoc/>
    public string? Refusal => _replica.Refusal;

    /// <inheritdoc/>
    public VersionStamp FlushVersion => _replica.Data.FlushVersion;

    /// <inheritdoc/>
    public ConflictJournal Journal => _replica.Conflicts;

    /// <inheritdoc/>
    public (long Bytes, EvictionPolicy Eviction) MemoryLimit => _replica.MemoryLimit;

    /// <inheritdoc/>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name) => _replica.Data.NewestVersion(name);

    /// <inheritdoc/>
    public long ExpiryOfHash(ReadOnlySpan<byte> key) => _replica.Data.ExpiryOfHash(key);

    /// <inheritdoc/>
    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct =>
        _replica.Data.Scan(cursor, budget, ref visitor);

    /// <inheritdoc/>
    public int CountFields(ReadOnlySpan<byte> key) => _replica.Data.CountFields(key, out _);

    /// <inheritdoc/>
    public int CountHolding(long number) => _replica.CountHolding(number);

    /// <inheritdoc/>
    public int CountSynced(long number) => _replica.CountSynced(number);

    /// <inheritdoc/>
    public long? SyncedNumber => _replica.IsDurable ? _replica.SyncedNumber : null;

    /// <inheritdoc/>
    public SessionToken Session() => _replica.Session();

    /// <inheritdoc/>
    public SessionStanding StandingOf(SessionToken token, bool isLate = false) => _replica.StandingOf(token, isLate);

    /// <inheritdoc/>
    public void AskAcknowledgements() => _replica.AskAcknowledgements();

    /// <inheritdoc/>
    QuorumRound IVoters.JoinRead() => _replica.JoinQuorumRead();

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinHold(
        QuorumRound read, int first, int count, ConsistencyLevel level, bool hasWritten) =>
        _replica.JoinQuorumHold(read, first, count, level, hasWritten);

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinBallot(Contention contention) => _replica.JoinBallot(contention);

    /// <inheritdoc/>
    bool IVoters.Admit(QuorumRound round, int first, int count, bool deletes) =>
        _replica.AdmitToBallot(round, first, count, deletes);

    /// <inheritdoc/>
    void IVoters.GiveUp(QuorumRound round, Contention contention) => _replica.GiveUpBallot(round, contention);

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinBallotHold(QuorumRound round, int first, int count) =>
        _replica.JoinBallotHold(round, first, count);

    /// <inheritdoc/>
    void ITransactions.Begin() => _replica.Data.BeginTransaction();

    /// <inheritdoc/>
    void ITransactions.Continue(long reservedBytes) => _replica.Data.ContinueTransaction(reservedBytes);

    /// <inheritdoc/>
    void ITransactions.End() => _replica.Data.EndTransaction();

    /// <inheritdoc/>
    IEnumerable<(string Name, string Rules)> IUserStore.Users => _replica.Users.Select(static u => (u.Name, u.Rules));

    /// <inheritdoc/>
    Action? IUserStore.Changed
    {
        get => _replica.UsersChanged;
        set => _replica.UsersChanged = value;
    }

    /// <inheritdoc/>
    string? IUserStore.Put(IReadOnlyList<(string Name, string Rules)> changes) => _replica.PutUsers(changes);

    /// <inheritdoc/>
    public VersionVector Vector() => _replica.Vector();

    /// <inheritdoc/>
    public UInt128 Digest() => _replica.Data.Digest();

    /// <inheritdoc/>
    public UInt128 PartitionDigest(int partition) => _replica.Data.PartitionDigest(partition);

    /// <inheritdoc/>
    public UInt128 SlotDigest(int slot) => _replica.Data.SlotDigest(slot);

    /// <inheritdoc/>
    public ulong ScanSlot<TVisitor>(int slot, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor =>
        _replica.Data.ScanSlot(slot, cursor, budget, ref visitor);

    /// <inheritdoc/>
    public string NameOf(IncarnationId incarnation) => _replica.NameOf(incarnation);
}
