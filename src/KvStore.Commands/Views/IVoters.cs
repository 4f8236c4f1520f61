using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Facets;

namespace KvStore.Commands.Views;

/// <summary>The voters, for commands above level one. Used on the store's turn.</summary>
public interface IVoters
{
    /// <summary>The question to them that leaves next, to which commands add their keys.</summary>
    QuorumRound JoinRead();

    /// <summary>
    /// Has them hold what was read and written behind a round; null where enough of them are known to.
    /// </summary>
    /// <param name="read">The round.</param>
    /// <param name="first">The first key in it that counts.</param>
    /// <param name="count">How many do.</param>
    /// <param name="level">How many voters are enough.</param>
    /// <param name="hasWritten">Whether anything may have been written.</param>
    QuorumRound? JoinHold(QuorumRound read, int first, int count, ConsistencyLevel level, bool hasWritten);

    /// <inheritdoc cref="Quorum.JoinBallot"/>
    QuorumRound? JoinBallot(Contention contention);

    /// <inheritdoc cref="Quorum.Admit"/>
    bool Admit(QuorumRound round, int first, int count, bool deletes);

    /// <inheritdoc cref="Quorum.GiveUp"/>
    void GiveUp(QuorumRound round, Contention contention);

    /// <inheritdoc cref="Quorum.JoinBallotHold"/>
    QuorumRound? JoinBallotHold(QuorumRound round, int first, int count);
}
