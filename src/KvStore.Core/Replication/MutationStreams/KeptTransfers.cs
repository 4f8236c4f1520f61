namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Fetches the peers' <see cref="KeptReplies"/> after this replica has missed receipts: a snapshot and a sync session
/// bring writes without them. It asks one after the other, because any of them may have missed the same.
/// </summary>
internal sealed class KeptTransfers(ReplicaContext context, Peers peers, MutationStream stream)
{
    private readonly HashSet<IncarnationId> _imported = [];

    // The mutations whose receipts may be missing; null if none are.
    private VersionVector? _missed;

    // A peer's answer counts only for what had been missed when it was asked.
    private long _request;
    private long _drops;
    private (IncarnationId Peer, long UntilMs)? _asked;
    private KeptSessions? _answer;
    private bool _hasDropped;
    private bool _hasNoPeer;

    public bool NeedsFlush =>
        _missed is not null && _asked is null && !_hasNoPeer && context is { Stage.IsServing: true, UsesTerms: true };

    public bool IsFetching => _missed is not null && peers.Serving().Any(peers.IsLive);

    public void OnMissed(IncarnationId origin, OriginMark mark)
    {
        stream.Kept.OnMissed(mark);
        Restart(VersionVector.Max(_missed ?? VersionVector.Empty, new([new(origin, mark)])));
    }

    /// <summary>Writes are dropped, and their receipts must go with them.</summary>
    public void OnDropped()
    {
        stream.Kept.Clear();
        Restart(VersionVector.Empty);
        _hasDropped = true;
    }

    public void Flush()
    {
        if (!NeedsFlush)
            return;
        // The table had the receipts of all that this replica still has.
        if (_hasDropped)
            (_missed, _hasDropped) = (stream.Origins.Vector(), false);
        var donor = peers.Serving().Where(peer => peers.IsLive(peer) && !_imported.Contains(peer.Replica))
            .MaxBy(peer => peer.Replica == context.Leader.Leader);
        _hasNoPeer = donor is null;
        if (donor is null)
        {
            _missed = _imported.Count > 0 ? null : _missed;
            return;
        }
        _asked = (donor.Replica, context.ElapsedMs + context.Settings.RequestTimeoutMs);
        _drops = stream.Kept.Drops;
        context.Outbox.SendAtOnce(donor.Replica, new KeptRequest(context.Identity.Incarnation, ++_request));
    }

    public void Tick()
    {
        Settle();
        PassMarks();
        _hasNoPeer = false;
        if (_asked is var (peer, untilMs) && (context.ElapsedMs >= untilMs || !peers.IsLive(peers.Find(peer))))
            (_asked, _answer) = (null, null);
    }

    public void Receive(KeptRequest request)
    {
        if (!context.Stage.IsServing)
            return;
        // The vector must name every mutation whose receipt is kept.
        stream.PublishPending();
        var answer = new KeptSessions(
            context.Identity.Incarnation, request.Number, stream.Origins.Vector(), stream.Kept.Export());
        context.Outbox.SendAfterWrite(request.Replica, answer);
    }

    public void Receive(KeptSessions answer)
    {
        if (answer.Request != _request || answer.Replica != _asked?.Peer)
            return;
        _answer = answer;
        Settle();
    }

    /// <summary>Takes the answer, once this replica has the writes that its receipts are about.</summary>
    public void Settle()
    {
        if (_answer is not { Position: var theirs } answer || !theirs.All(Has))
            return;
        _answer = null;
        // A peer that lags lacks some of them too, and is asked again.
        if (_missed!.Any(mark => !IsCollected(mark) && theirs[mark.Key].Number < mark.Value.Number))
            return;
        stream.Kept.Import(answer.Receipts.Span, _drops);
        _imported.Add(answer.Replica);
        _asked = null;
    }

    // A mark's clock may be far above that of its last mutation. Later receipts must exceed it, or a peer that has
    // missed that mark takes them for earlier ones.
    private void PassMarks()
    {
        if (stream.Kept.Count == 0)
            return;
        foreach (var (_, mark) in stream.Origins.Vector())
            context.Clock.Observe(mark.IsClosed ? 0 : mark.Clock);
    }

    private void Restart(VersionVector missed)
    {
        (_missed, _asked, _answer, _hasNoPeer) = (missed, null, null, false);
        _imported.Clear();
    }

    private bool Has(KeyValuePair<IncarnationId, OriginMark> mark) =>
        stream.Origins.AppliedOf(mark.Key) >= mark.Value.Number || IsCollected(mark);

    // Every replica has those, and may have forgotten their origin.
    private bool IsCollected(KeyValuePair<IncarnationId, OriginMark> mark) =>
        context.Watermark.Collected[mark.Key] is var collected
        && (collected.IsClosed || collected.Number >= mark.Value.Number);
}
