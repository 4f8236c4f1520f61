namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Remembers the former leaders, and has a claimant fetch the receipts of the last one. A claimant calls
/// <see cref="Advance"/> and <see cref="Conclude"/>; its followers call <see cref="Answer"/>.
/// </summary>
internal sealed partial class Handover(ReplicaContext context, Peers peers, MutationStream stream)
{
    // The last active leader, and the claimants that this replica has followed since.
    private readonly List<Peer> _leaders = [];
    private long _waitsSinceMs;

    /// <summary>The former leaders that have stepped down in order. They are awaited even if they are late.</summary>
    public IEnumerable<Peer> Resigned => _leaders.Where(leader => peers.IsLive(leader) && !Candidates.Claims(leader));

    /// <summary>Notes the claimant that this replica follows.</summary>
    public void Answer(Peer leader)
    {
        if (leader.Leader.IsActive)
            _leaders.RemoveAll(other => other != leader);
        if (!_leaders.Contains(leader))
            _leaders.Add(leader);
        AnswerProtocol20Proposals(leader);
    }

    /// <summary>This replica claims the role.</summary>
    public void Begin() => _waitsSinceMs = context.RunningMs;

    /// <summary>Fetches the receipts. True once there is nothing more to wait for.</summary>
    /// <param name="live">The peers that take part in the election.</param>
    /// <param name="isWaitOver">Whether the claimant has stopped waiting for peers to follow it.</param>
    public bool Advance(List<Peer> live, bool isWaitOver)
    {
        var isSettled = AdvanceProtocol20Proposals(live, isWaitOver);
        stream.RequestOwnReceipts(live);
        var isReady = isSettled && !(stream.CopyWait.HasBoundaries && stream.Receipts.AwaitsAnswer);
        // A gap that no replica can fill must not hold commands up.
        return isReady || context.RunningMs - _waitsSinceMs >= context.Times.TimeoutMs;
    }

    /// <summary>Forgets the former leaders. The first command may follow.</summary>
    public void Conclude(List<Peer> live)
    {
        ConcludeProtocol20Proposals(live);
        _leaders.Clear();
    }
}
