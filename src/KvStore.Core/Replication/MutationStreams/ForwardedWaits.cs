namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Acknowledges a leader's mutations to a caller whose client waits for them with WAIT, and commits to the leader's
/// write window. The question may arrive before the mutations, so the latest one of each peer is kept until it can be
/// answered in full.
/// </summary>
internal sealed class ForwardedWaits(ReplicaContext context, Peers peers, Origins origins)
{
    private readonly Dictionary<IncarnationId, AcknowledgeRequest> _open = [];

    public void OnRequest(AcknowledgeRequest request)
    {
        if (!context.Stage.IsServing || peers.Find(request.Replica) is null)
            return;
        Acknowledge(request);
        if (origins.AppliedOf(request.Origin) < request.Number)
            _open[request.Replica] = request;
    }

    public void OnApplied()
    {
        foreach (var (caller, request) in _open)
        {
            if (peers.Find(caller) is not null && origins.AppliedOf(request.Origin) < request.Number)
                continue;
            _open.Remove(caller);
            if (context.Stage.IsServing)
                Acknowledge(request);
        }
    }

    private void Acknowledge(AcknowledgeRequest request) => context.Outbox.SendAfterWrite(
        request.Replica,
        new Acknowledge(context.Identity.Incarnation, request.Origin, origins.AppliedOf(request.Origin)));
}
