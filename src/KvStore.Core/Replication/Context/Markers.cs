namespace KvStore.Core.Replication.Context;

/// <summary>
/// Tells lost data from slow data, which no timeout can. A connection keeps its order, so once a <see cref="Marker"/>
/// has made the round trip, everything that either end sent before it has arrived or is lost. If messages are
/// reordered after all, some are only sent twice.
/// </summary>
public sealed class Markers
{
    private const long RepeatMs = 100;

    // One for each node that was asked recently.
    private readonly Dictionary<IncarnationId, (long Sent, long SentMs, long Echoed)> _nodes = [];

    // When a large message last made progress, for each node with a recent one.
    private readonly Dictionary<IncarnationId, long> _transfers = [];
    private readonly ReplicaContext _context;
    private long _last;

    internal Markers(ReplicaContext context) => _context = context;

    /// <summary>Notes that a large message to or from a node is on its way. A marker may wait long behind it.</summary>
    public void NoteTransfer(IncarnationId node) => _transfers[node] = _context.ElapsedMs;

    /// <summary>
    /// Whether something overdue may be sent or requested again. If not yet, this sends the marker that will tell.
    /// </summary>
    /// <param name="node">The other end, in any group.</param>
    /// <param name="wait">Kept by the caller, which clears it on any progress.</param>
    public bool MayRepeat(IncarnationId node, ref MarkerWait wait)
    {
        var nowMs = _context.ElapsedMs;
        if (wait.Node != node)
            wait = new(node, _last + 1, nowMs);
        var known = _nodes.GetValueOrDefault(node);
        if (known.Echoed >= wait.Number
            || (nowMs - wait.SinceMs >= _context.Settings.SilenceMs && !IsTransferring(node)))
        {
            wait = default;
            return true;
        }
        if (known.Sent < wait.Number || nowMs - known.SentMs >= RepeatMs)
        {
            _nodes[node] = (++_last, nowMs, known.Echoed);
            _context.Outbox.SendWithoutData(node, new Marker(_context.Identity.Incarnation, _last, IsEcho: false));
        }
        return false;
    }

    /// <summary>For how long a marker has been awaited; null if none is, or its echo has come.</summary>
    internal long? WaitedMs(MarkerWait wait) =>
        _nodes.GetValueOrDefault(wait.Node).Echoed < wait.Number ? _context.ElapsedMs - wait.SinceMs : null;

    /// <summary>Whether a large message to or from a node has made progress recently.</summary>
    internal bool IsTransferring(IncarnationId node) => _transfers.ContainsKey(node);

    internal void Receive(Marker marker)
    {
        if (!marker.IsEcho)
            _context.Outbox.SendWithoutData(
                marker.Replica, new Marker(_context.Identity.Incarnation, marker.Number, IsEcho: true));
        else if (_nodes.TryGetValue(marker.Replica, out var known) && marker.Number <= known.Sent)
            _nodes[marker.Replica] = known with { Echoed = Math.Max(known.Echoed, marker.Number) };
    }

    internal void Tick()
    {
        foreach (var (node, atMs) in _transfers)
        {
            if (_context.ElapsedMs - atMs > _context.Settings.SilenceMs)
                _transfers.Remove(node);
        }
        foreach (var (node, known) in _nodes)
        {
            if (_context.ElapsedMs - known.SentMs > _context.Settings.SilenceMs)
                _nodes.Remove(node);
        }
    }
}

/// <summary>A wait for the echo of a marker; the default for none.</summary>
/// <param name="Node">The node that was asked.</param>
/// <param name="Number">The first marker that counts.</param>
/// <param name="SinceMs">When the wait began, on the monotonic clock.</param>
public readonly record struct MarkerWait(IncarnationId Node, long Number, long SinceMs);
