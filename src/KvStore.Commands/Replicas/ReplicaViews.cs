using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;

namespace KvStore.Commands.Replicas;

/// <summary>The databases, observers and voters of a replica, as commands use them.</summary>
public sealed class ReplicaViews : IVoters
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
    QuorumRound IVoters.JoinRead() => _replica.Quorum.JoinRead();

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinHold(
        QuorumRound read, int first, int count, ConsistencyLevel level, bool hasWritten) =>
        _replica.Quorum.JoinHold(read, first, count, level, hasWritten);

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinBallot(Contention contention) => _replica.Quorum.JoinBallot(contention);

    /// <inheritdoc/>
    bool IVoters.Admit(QuorumRound round, int first, int count, bool deletes) =>
        _replica.Quorum.Admit(round, first, count, deletes);

    /// <inheritdoc/>
    void IVoters.GiveUp(QuorumRound round, Contention contention) => _replica.Quorum.GiveUp(round, contention);

    /// <inheritdoc/>
    QuorumRound? IVoters.JoinBallotHold(QuorumRound round, int first, int count) =>
        _replica.Quorum.JoinBallotHold(round, first, count);
}
