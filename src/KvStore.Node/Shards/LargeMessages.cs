using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Node.Replication;
using KvStore.Protocol.Peer;

namespace KvStore.Node.Shards;

// A message above 4 MiB is cut into parts of 64 KiB, and the receiver joins them before its replica sees anything. This
// serves mutations, entries of consensus, sync sessions, slot moves and published messages on both transports. The
// links that forward commands cut their own frames.
//
// * At most 4 MiB are in flight to a node (PacedQueue). Probes follow the parts, and each echo moves the window. A
//   receiver whose log is behind withholds its echo.
// * Later messages to that node wait in the same queue, so that a marker still follows the data that was sent before
//   it. Publications bypass Akka's mediator meanwhile.
// * No part is repeated. A lost part loses the message, which is then repaired like any other. The Backlog keeps
//   oversized mutations for that, so a peer still gets a large transaction whole if its origin dies.
//
// Akka.Remote copies a message several times for each peer. So mutations above 32 KiB travel in direct frames
// (PeerDirectory), and each node publishes them to its own subscribers.

/// <summary>
/// Carries any large message between stores in parts, and keeps later messages behind it. Used on the store's turn,
/// except for signs of life, which any thread may send and which never wait.
/// </summary>
internal sealed class LargeMessages(ClusterLink link, Replica replica)
{
    /// <summary>About 20 s, in which a member that has gone is removed.</summary>
    private const int MaxStalledTicks = 200;

    /// <summary>A slow peer may hold up a sixteenth of the memory, and at most this much.</summary>
    private const long MaxQueuedBytes = 1L << 30;

    // One of each for a member.
    private readonly Dictionary<Address, PacedQueue> _queues = [];
    private readonly Dictionary<Address, IncomingMessage> _incoming = [];
    private long _lastNumber;

    private ReplicaSettings Settings => replica.Administration.Settings;

    private int WindowBytes => Math.Min(Settings.PartsWindowBytes, Settings.LongestMessageBytes);

    /// <summary>Whether a message is large, or might overtake a large one.</summary>
    public bool MustQueue(PeerMessage message, int sizeBytes) =>
        !IsSignOfLife(message) && (IsLarge(sizeBytes) || HasWaiting());

    /// <summary>Sends a message to the stores at some addresses.</summary>
    public void Send(PeerMessage message, params ReadOnlySpan<(Address Address, ICanTell Store)> receivers)
    {
        var sizeBytes = PeerCodec.SizeOf(message);
        if (!IsSignOfLife(message))
            replica.Health.SentBytes += sizeBytes;
        var item = MustQueue(message, sizeBytes)
            ? new OutgoingMessage(message, IsLarge(sizeBytes) ? ++_lastNumber : 0)
            : null;
        foreach (var (address, store) in receivers)
        {
            if (item is not null && (IsLarge(sizeBytes) || _queues.GetValueOrDefault(address) is { IsEmpty: false }))
                QueueTo(address).Add(item, SenderTo(store));
            else if (!TrySendDirect(address, message))
                link.Send(store, message, sizeBytes);
        }
    }

    /// <summary>Handles a part or a probe. Returns the message that it completes; null for none.</summary>
    /// <param name="message">The part or probe.</param>
    /// <param name="sender">The store that sent it.</param>
    /// <param name="hasRoom">False to make the sender wait.</param>
    /// <exception cref="FormatException">The joined parts are not a message.</exception>
    public PeerMessage? Receive(PartMessage message, IActorRef sender, bool hasRoom)
    {
        var address = sender.Path.Address;
        if (message is MessagePart part)
        {
            if (!_incoming.TryGetValue(address, out var incoming))
                _incoming[address] = incoming = new();
            return incoming.Add(part, HybridClock.LimitAt(link.System.Scheduler.Now.ToUnixTimeMilliseconds()));
        }
        if (message is WindowProbe { IsEcho: true } echo)
            _queues.GetValueOrDefault(address)?.OnEcho(echo.Position);
        else if (message is WindowProbe probe && hasRoom)
            SenderTo(sender)(new WindowProbe(replica.Incarnation, probe.Position, IsEcho: true));
        return null;
    }

    /// <summary>Whether a part or an echo from an address belongs to a transfer that takes long.</summary>
    public bool IsOfLongTransfer(PartMessage message, Address sender) => message is MessagePart
        ? _incoming.GetValueOrDefault(sender) is { IsLong: true }
        : _queues.GetValueOrDefault(sender) is { IsLong: true };

    /// <summary>Repeats probes, and gives up the transfers that make no progress.</summary>
    public void Tick()
    {
        foreach (var (address, queue) in _queues)
        {
            queue.Tick();
            if (queue.StalledTicks > MaxStalledTicks)
                _queues.Remove(address);
        }
        foreach (var (address, incoming) in _incoming)
        {
            incoming.Tick();
            if (incoming.StalledTicks > MaxStalledTicks)
                _incoming.Remove(address);
        }
    }

    /// <summary>Drops what waits for a member that has gone.</summary>
    public void Forget(Address address) => _queues.Remove(address);

    /// <summary>Whether any thread may send a message, and it waits for no other.</summary>
    public static bool IsSignOfLife(PeerMessage message) =>
        message is ReplicaStatus or NodeHeartbeat or StillBusy or DiskReport or ReachReport or LongScript;

    private bool TrySendDirect(Address address, PeerMessage message) =>
        PeerCodec.IsDirect(message) && link.TrySendDirect(address, message);

    private bool IsLarge(int sizeBytes) => sizeBytes > WindowBytes;

    /// <summary>Whether a large message is being sent.</summary>
    public bool HasWaiting()
    {
        foreach (var queue in _queues.Values)
        {
            if (!queue.IsEmpty)
                return true;
        }
        return false;
    }

    private PacedQueue QueueTo(Address address) => _queues.GetValueOrDefault(address) ?? (_queues[address] = new(
        () => replica.Incarnation, WindowBytes,
        Math.Min(Settings.MachineMemoryBytes / 16, MaxQueuedBytes), SenderTo(link.StoreAt(address))));

    private Action<PeerMessage> SenderTo(ICanTell store) =>
        message => link.Send(store, message, PeerCodec.SizeOf(message));
}
