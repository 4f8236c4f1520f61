using KvStore.Core.Replication;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Requests that may have run without a reply. Each is sent again, unchanged, to the next leader of its group, which
/// answers from its <see cref="Callee.Receipts"/> or else runs it. Its connection goes on waiting meanwhile.
/// </summary>
internal sealed class Repeats(Replica replica, NodeChooser nodes, OutgoingLinks links, RequestWriter writer)
{
    /// <summary>A request is repeated at once this often, and then with each tick.</summary>
    private const int QuickRepeats = 3;

    private readonly List<SessionHandle> _waiting = [];

    /// <summary>Takes a request whose session has ended.</summary>
    public void Add(SessionHandle handle)
    {
        if (handle.Repeats++ == 0)
            handle.DoubtSinceMs = replica.Groups.RunningMs;
        _waiting.Add(handle);
    }

    /// <summary>Sends the requests whose group has a leader. Call it after every input.</summary>
    public void Settle()
    {
        if (_waiting.Count > 0)
            _waiting.RemoveAll(handle => handle.Repeats <= QuickRepeats && TrySend(handle));
    }

    /// <summary>Also gives up the requests that have been in doubt for too long.</summary>
    public void Tick()
    {
        // The next leader may need seconds to recover a large entry.
        var dueMs = replica.Groups.RunningMs - replica.Administration.Settings.QuorumTimeoutMs
            - replica.Health.QuorumPatienceMs;
        foreach (var handle in _waiting)
        {
            var isHopeless = handle.Target == Target.Leader && IsCutOff(handle);
            if (handle.Outcome is null && (handle.DoubtSinceMs <= dueMs || isHopeless))
                handle.Client.OnEnded(handle, RunOutcome.Lost);
        }

        _waiting.RemoveAll(TrySend);
    }

    private bool IsCutOff(SessionHandle handle) => handle.Link.IsPeer && replica.Quorum.MissingMajority is not null;

    // True also if the request has ended meanwhile.
    private bool TrySend(SessionHandle handle)
    {
        if (handle.Outcome is not null)
            return true;
        // A receipt names the caller's incarnation, so after a rebuild the leader would run the request again.
        if (handle.Link.Link.Address.From != replica.Incarnation)
        {
            handle.Client.OnEnded(handle, RunOutcome.Lost);
            return true;
        }

        // This node would claim the role itself, and keep the request waiting beyond its time.
        if (IsCutOff(handle))
            return false;

        // As for a round, this node may be that leader.
        if (nodes.LeaderOf(handle.Link.Group, Target.Round) is not { } leader)
            return false;
        links.To(leader, handle.Link.Group).Attach(handle);
        writer.Repeat(handle);
        if (handle.IsWithdrawn)
            handle.Link.Cancel(handle, Cancellation.Withdrawn);
        return true;
    }
}
