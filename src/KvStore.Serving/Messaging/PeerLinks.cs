using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

// Shared state and messages. Both bypass the replica and the log, and ServiceMessages.cs has their types. MessageRelay
// describes published messages and keyspace events.
//
// A node keeps a stop-and-wait link (PeerLink) to each live node of any group. A link begins with a full copy of the
// node's state, and then carries the items that changed. Each end has an epoch. An end that starts over, because its
// peer was unreachable or too far behind, takes a new epoch, and both ends send everything again.
//
//   State                 Item                                             When a link ends
//   SharedSubscriptions   the number of subscribers to a name              dropped
//   SharedKeyEvents       the classes of events that the node publishes    dropped
//   SharedScripts         a script or the last flush, with a hybrid clock  sent to the other peers again
//
// No command suspends for this, so all of them work inside a transaction and on the leader. Instead, ReplyGate holds
// the replies of a batch that changed an item until the live peers have acknowledged it.
//
// Function libraries are durable, so they travel with the users (Definitions). A change of one also sends an item over
// each link, and its reply waits for that. If the library's own message is lost, the next status repairs it.
//
// The links also bound the published messages in flight. After every MarkBytes of them a node sends an update, whose
// acknowledgement covers them, and publishers wait while this message window is full. A message also counts 16 bytes
// for each subscriber on another node of the group.

/// <summary>
/// Copies a node's <see cref="ISharedState"/> to every reachable peer: everything when a link begins, then the changes.
/// A pure state machine that tolerates lost, repeated and reordered messages, and sends nothing at rest.
/// </summary>
/// <param name="elapsedMs">A clock that is never set back.</param>
/// <param name="updateBytes">The size of an update. A larger item travels alone.</param>
/// <param name="maxItemBytes">An item that no message can carry is not shared.</param>
public sealed class PeerLinks(Func<long> elapsedMs, int updateBytes, int maxItemBytes)
{
    /// <summary>The longest wait for a peer that is not healthy. A healthy one gets <see cref="PatienceMs"/>.</summary>
    public const long GraceMs = 1000;

    /// <summary>A peer that is further behind than this starts over with a full copy.</summary>
    public const long MaxQueuedBytes = 16 << 20;

    /// <summary>The largest message window, which is far below the transport's queue.</summary>
    public const long WindowBytes = 2 << 20;

    /// <summary>An update follows this much of published messages, so its acknowledgement covers them.</summary>
    public const long MarkBytes = WindowBytes / 8;

    private readonly Dictionary<SharedKind, ISharedState> _stateByKind = [];
    private readonly List<ISharedState> _states = [];
    private readonly Dictionary<IncarnationId, PeerLink> _links = [];
    private long _lastEpoch;
    private long _flushedMs;

    /// <summary>Called when a change is queued, so that the owner calls <see cref="Flush"/> soon.</summary>
    public Action? Announced { get; set; }

    /// <summary>The number of the last change that was announced to any peer.</summary>
    public long LastChange { get; private set; }

    /// <summary>Says which peers are worth a long wait.</summary>
    public Func<IncarnationId, bool> IsHealthy { get; set; } = static _ => true;

    /// <summary>Says for how long messages to a peer should be in flight at most.</summary>
    public Func<IncarnationId, long> FlightMsOf { get; set; } = static _ => GraceMs;

    /// <summary>Names a peer in reports.</summary>
    public Func<IncarnationId, string> NameOf { get; set; } = static peer => $"{peer}";

    /// <summary>Clients go on without a healthy peer that has not answered for this long.</summary>
    public long PatienceMs { get; init; } = 2 * GraceMs;

    /// <summary>The credit for which publishers wait. It has a part for each link.</summary>
    public BacklogCredit Window { get; } =
        new("messages", long.MaxValue) { LeastBytes = MarkBytes / 2, ReserveBytes = MarkBytes / 2 };

    /// <summary>Counts published messages that have just been sent to a peer.</summary>
    public void CountMessages(IncarnationId peer, long bytes)
    {
        if (!_links.TryGetValue(peer, out var link))
            return;
        link.Window.Add(bytes);
        if (link.NeedsUpdate)
            Announced?.Invoke();
    }

    /// <summary>Adds a part of the state, before the first link begins.</summary>
    public void Add(ISharedState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        _states.Add(state);
        foreach (var kind in state.Kinds)
            _stateByKind.Add(kind, state);
    }

    /// <summary>Begins a link to each of these peers that has none, and ends all other links.</summary>
    public void SetPeers(IReadOnlyCollection<IncarnationId> reachable)
    {
        ArgumentNullException.ThrowIfNull(reachable);
        foreach (var peer in _links.Keys.Except(reachable).ToList())
            End(peer);
        foreach (var peer in reachable)
        {
            if (!_links.ContainsKey(peer))
                Greet(peer);
        }
    }

    /// <summary>Queues an item that has changed on this node.</summary>
    public void Announce(SharedKind kind, ReadOnlySpan<byte> name)
    {
        if (_links.Count == 0)
            return;
        LastChange++;
        var copy = name.ToArray();
        foreach (var link in _links.Values)
        {
            if (link.IsEstablished)
                link.Queue.Add(kind, copy, LastChange);
        }
        Announced?.Invoke();
    }

    /// <summary>A wait that ends when live peers have all changes so far, or their time is up.</summary>
    public IAnnouncement AwaitPeers() => new Announcement(this, LastChange, elapsedMs());

    /// <summary>Takes in a peer's message. Follow with <see cref="Flush"/>.</summary>
    public void Receive(IncarnationId self, SharedUpdate update)
    {
        ArgumentNullException.ThrowIfNull(update);
        if (update.Receiver != self || !_links.TryGetValue(update.Sender, out var link))
            return;
        if (update.Epoch > link.PeerEpoch)
            link = Establish(update.Sender, link.Epoch, update.Epoch);
        if (update.Epoch != link.PeerEpoch || update.ReceiverEpoch != link.Epoch)
            return;
        link.Acknowledge(update.Acknowledged, elapsedMs(), FlightMsOf(update.Sender));
        if (!link.Receive(update))
            return;
        foreach (var item in update.Items)
            _stateByKind.GetValueOrDefault(item.Kind)?.Apply(update.Sender, in item);
    }

    /// <summary>Sends the messages that are due. Call it after any input, and about ten times a second.</summary>
    public void Flush(IncarnationId self, Action<SharedUpdate> send)
    {
        ArgumentNullException.ThrowIfNull(send);
        foreach (var peer in _links.Where(static l => l.Value.Queue.SizeBytes > MaxQueuedBytes).ToList())
        {
            End(peer.Key);
            Greet(peer.Key);
        }
        var nowMs = elapsedMs();
        foreach (var (peer, link) in _links)
        {
            if (link.NeedsUpdate)
                BeginUpdate(link, nowMs);
            if (link.TakeMessage(self, nowMs) is { } message)
                send(message);
            link.Window.IsAwaited = link.Window.UsedBytes < MarkBytes || IsHealthy(peer);
            link.Window.Tick(nowMs - _flushedMs);
        }
        _flushedMs = nowMs;
    }

    private void Greet(IncarnationId peer) => Open(peer, ++_lastEpoch, peerEpoch: 0);

    private PeerLink Open(IncarnationId peer, long epoch, long peerEpoch)
    {
        // One half of the smallest window is sent while the other is acknowledged.
        var window = new BacklogCredit(Window.Reason, 2 * MarkBytes)
        {
            MostBytes = WindowBytes,
            PatienceMs = PatienceMs,
            Consumers = () => [NameOf(peer)],
        };
        Window.Parts.Add(window);
        return _links[peer] = new(peer, epoch, peerEpoch, elapsedMs(), window);
    }

    private void End(IncarnationId peer)
    {
        if (!_links.Remove(peer, out var link))
            return;
        Window.Parts.Remove(link.Window);
        if (!link.IsEstablished)
            return;
        foreach (var state in _states)
            state.Forget(peer);
    }

    // The peer has a new end, which knows nothing of this node. Both directions start over.
    private PeerLink Establish(IncarnationId peer, long epoch, long peerEpoch)
    {
        End(peer);
        var link = Open(peer, epoch, peerEpoch);
        foreach (var (kind, state) in _stateByKind)
        {
            foreach (var name in state.Names(kind))
                link.Queue.Add(kind, name, change: 0);
        }
        return link;
    }

    private void BeginUpdate(PeerLink link, long nowMs)
    {
        var oldestChange = link.Queue.OldestChange;
        var items = new List<SharedItem>();
        long sizeBytes = 0;
        while (link.Queue.TryPeek(out var kind, out var name))
        {
            if (_stateByKind[kind].Read(kind, name) is { } item && item.SizeBytes <= maxItemBytes)
            {
                sizeBytes += item.SizeBytes;
                if (sizeBytes > updateBytes && items.Count > 0)
                    break;
                items.Add(item);
            }
            link.Queue.RemoveFirst();
        }
        link.Begin(items, oldestChange, nowMs);
    }

    private bool IsWaitOver(long change, long sinceMs)
    {
        var nowMs = elapsedMs();
        foreach (var (peer, link) in _links)
        {
            // Silence before the change counts too, so a dead peer delays clients only once.
            var waitedMs = Math.Max(nowMs - sinceMs, link.SilentMs(nowMs));
            if (!link.HasAcknowledged(change) && IsAwaited(peer, waitedMs))
                return false;
        }
        return true;
    }

    private bool IsAwaited(IncarnationId peer, long waitedMs) =>
        waitedMs < GraceMs || (waitedMs < PatienceMs && IsHealthy(peer));

    private sealed class Announcement(PeerLinks links, long change, long sinceMs) : IAnnouncement
    {
        public bool IsOver => links.IsWaitOver(change, sinceMs);
    }
}
