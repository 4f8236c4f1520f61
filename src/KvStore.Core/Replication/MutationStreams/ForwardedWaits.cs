namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Acknowledges a leader's mutations to a caller whose client waits for them with WAIT, and commits to the leader's
/// write window. The question may arrive before the mutations, so the latest one of each peer is kept until it can be
/// answered in full.
/// </summary>
internal sealed class ForwardedWaits(ReplicaContext context, Peers peers, Origins origins, WriteWindow window)
{
    private readonly Dictionary<IncarnationId, AcknowledgeRequest> _open = [];

    /// <summary>True if <see cref="Answer"/> has something to do.</summary>
    public bool HasAnswers => _open.Count > 0 && _open.Values.Any(IsDue);

    public void OnRequest(AcknowledgeRequest request)
    {
        if (!context.Stage.IsServing || peers.Find(request.Replica) is null)
            return;
        if (!IsWithheld(request))
            Acknowledge(request);
        if (!IsDue(request))
            _open[request.Replica] = request;
    }

    public void Answer()
    {
        foreach (var (caller, request) in _open)
        {
            if (peers.Find(caller) is not null && !IsDue(request))
                continue;
            _open.Remove(caller);
            if (context.Stage.IsServing)
                Acknowledge(request);
        }
    }

    private bool IsDue(AcknowledgeRequest request) =>
        origins.AppliedOf(request.Origin) >= request.Number && !IsWithheld(request);

    // As with plain writes, only statuses acknowledge while the log or an index is behind.
    private bool IsWithheld(AcknowledgeRequest request) =>
        request.Origin == peers.Registrations.CommitOrigin && window.AwaitsThisNode;

    private void Acknowledge(AcknowledgeRequest request) => context.Outbox.SendAfterWrite(
        request.Replica,
        new Acknowledge(context.Identity.Incarnation, request.Origin, origins.AppliedOf(request.Origin)));
}
