namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The syncs for which WAITAOF waits, on this replica and its peers. They happen at once, whatever the fsync policy is.
/// One sync answers all requests whose mutations it covers.
/// </summary>
internal sealed class RequestedSyncs(ReplicaContext context, Peers peers, Origins origins)
{
    /// <summary>A request is dropped after so long, since its mutations may be lost with their origin.</summary>
    private const long PatienceMs = 5_000;

    // For each replica that waits, this one included, all that it has asked for.
    private readonly Dictionary<IncarnationId, Request> _open = [];

    // What the peers are asked for with the next flush.
    private VersionVector? _unsent;

    /// <summary>True while the log has mutations that somebody waits for, and they are not synced.</summary>
    public bool AwaitsSync => _open.Count > 0 && _open.Values.Any(NeedsSync);

    public bool NeedsFlush => _unsent is not null;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Asks for a sync of some mutations.</summary>
    public void Ask(VersionVector position, bool here, bool onPeers)
    {
        if (here)
            Open(Self, position);
        if (onPeers && peers.HasMembers)
            _unsent = VersionVector.Max(_unsent ?? position, position);
    }

    /// <summary>Sends the request of this round. It must follow the mutations in the outbox.</summary>
    public void Flush()
    {
        if (_unsent is { } position)
            context.Outbox.PublishAfterWrite(new LogSyncRequest(Self, position));
        _unsent = null;
    }

    public void Receive(LogSyncRequest request)
    {
        if (peers.Find(request.Replica) is null)
            return;
        // An earlier sync may have covered it.
        if (Includes(origins.Synced, request.Position))
            Answer(request.Replica);
        else
            Open(request.Replica, request.Position);
    }

    public void Receive(LogSynced answer) => peers.Find(answer.Replica)?.NoteSynced(answer.Synced);

    /// <summary>Reports a sync to all who wait, since it may cover the earlier ones of their requests.</summary>
    public void SyncClaimed()
    {
        if (_open.Count == 0)
            return;
        var synced = origins.Synced;
        foreach (var (asker, request) in _open)
        {
            if (asker != Self)
                Answer(asker);
            if (Includes(synced, request.Position))
                _open.Remove(asker);
        }
    }

    public void Tick()
    {
        foreach (var (asker, request) in _open)
        {
            if (context.ElapsedMs >= request.UntilMs)
                _open.Remove(asker);
        }
    }

    private void Open(IncarnationId asker, VersionVector position)
    {
        if (!context.Settings.Durable || !context.Stage.IsServing || Includes(origins.Synced, position))
            return;
        if (_open.TryGetValue(asker, out var earlier))
            position = VersionVector.Max(position, earlier.Position);
        _open[asker] = new(position, context.ElapsedMs + PatienceMs);
    }

    private void Answer(IncarnationId asker)
    {
        if (context.Settings.Durable && context.Stage.IsServing)
            context.Outbox.SendAtOnce(asker, new LogSynced(Self, origins.Synced));
    }

    // A sync is of use as soon as it covers more of the request, even if the rest has yet to arrive.
    private bool NeedsSync(Request request)
    {
        var (applied, synced) = (origins.Vector(), origins.Synced);
        return request.Position.Any(
            wanted => synced[wanted.Key].Number < Math.Min(wanted.Value.Number, applied[wanted.Key].Number));
    }

    private static bool Includes(VersionVector vector, VersionVector position) =>
        position.All(mark => vector[mark.Key].Number >= mark.Value.Number);

    private readonly record struct Request(VersionVector Position, long UntilMs);
}
