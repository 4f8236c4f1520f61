using System.Buffers.Binary;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

// A subscriber that has sent KVLISTEN is told its position: after each message that message's count, and every second
// all counts. At another node it subscribes again and shows that position. The node pushes the later messages from its
// RecentMessages, and holds back the earlier ones that are still on their way to it.
//
//   position = { sender 8, count 8 }, big-endian. In place of a count, sender 0 has the node that gave the position.

/// <summary>Delivers the batches of peers, and lets subscribers go on from where they were at another node.</summary>
/// <param name="subscriptions">This node's.</param>
public sealed class Bookmarks(Subscriptions subscriptions)
{
    private const long IntervalMs = 1000;
    private const int EntryBytes = 16, MaxEntries = 4 * CausalInbox.MaxNodes;

    // The subscribers that are told their position, with the one that they have brought along.
    private readonly Dictionary<ClientSession, Dictionary<IncarnationId, long>> _listeners = [];
    private readonly HashSet<ClientSession> _reached = [];
    private readonly PushEncoder _encoder = new();
    private (long Events, long AtMs) _told;

    /// <summary>The batches that this node has delivered.</summary>
    public RecentMessages Recent { get; } = new();

    /// <summary>This node, as the sender of its batches.</summary>
    public IncarnationId Self { get; set; }

    /// <summary>Brings <see cref="Recent"/> up to date; false if other nodes may count messages differently.</summary>
    public Func<bool> TrySettle { get; set; } = static () => true;

    /// <summary>True once a subscriber has asked for its position.</summary>
    public bool WereUsed { get; private set; }

    /// <summary>The message that is delivered next; default for one that has no count.</summary>
    public (IncarnationId Sender, long Count) Next { get; set; }

    /// <summary>Delivers a peer's batch.</summary>
    public void Deliver(PublishedBatch batch, bool isClusterMode, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var count = RecentMessages.CountOf(batch.Number, place: 0);
        foreach (var message in PublishedMessages.Read(batch.Messages.Span))
        {
            Next = (batch.Sender, ++count);
            // Cluster clients subscribe to keyspace events in every group.
            subscriptions.Deliver(
                message.IsSharded, message.Channel, message.Content, isClusterMode && message.IsKeyEvent);
        }
        Recent.Add(batch, nowMs);
    }

    /// <summary>Keeps the positions of idle subscribers within reach of the recent messages.</summary>
    public void Tick(long nowMs)
    {
        Recent.Meet(Self);
        Recent.Trim(nowMs);
        if (_listeners.Count == 0 || _told.Events == Recent.Events || nowMs - _told.AtMs < IntervalMs)
            return;
        _told = (Recent.Events, nowMs);
        Tell([.. _listeners.Keys], Position());
    }

    /// <summary>Tells a subscriber its position from now on, and returns the present one.</summary>
    internal byte[] Begin(ClientSession session)
    {
        if (!session.IsSubscribed)
            return [];
        WereUsed = true;
        _listeners.TryAdd(session, []);
        return Position();
    }

    internal void End(ClientSession session) => _listeners.Remove(session);

    /// <summary>Pushes what a subscriber has missed since a position; false if that is not known.</summary>
    internal bool TryResume(ClientSession session, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % EntryBytes != 0 || bytes.Length > MaxEntries * EntryBytes || !session.IsSubscribed)
            return false;
        var position = new Dictionary<IncarnationId, long>();
        for (; !bytes.IsEmpty; bytes = bytes[EntryBytes..])
        {
            var sender = new IncarnationId(BinaryPrimitives.ReadUInt64BigEndian(bytes));
            position[sender] = BinaryPrimitives.ReadInt64BigEndian(bytes[8..]);
        }
        if (!position.Remove(IncarnationId.None, out var node) || !TrySettle()
            || Recent.After(position, new((ulong)node)) is not { } batches)
            return false;
        (_listeners[session], WereUsed) = (position, true);
        foreach (var batch in batches)
        {
            var count = RecentMessages.CountOf(batch.Number, place: 0);
            foreach (var message in PublishedMessages.Read(batch.Messages.Span))
            {
                Next = (batch.Sender, ++count);
                subscriptions.DeliverTo(session, message);
            }
        }
        Tell([session], Position());
        return true;
    }

    /// <summary>Whether a subscriber gets the message that is being delivered.</summary>
    internal bool Admits(ClientSession session)
    {
        if (_listeners.Count == 0 || !_listeners.TryGetValue(session, out var position))
            return true;
        if (position.TryGetValue(Next.Sender, out var count) && Next.Count <= count)
            return false;
        _reached.Add(session);
        return true;
    }

    /// <summary>That message has gone to all its subscribers.</summary>
    internal void EndMessage()
    {
        if (_reached.Count > 0)
            Tell(_reached, Encode(Next == default ? [] : [Next]));
        _reached.Clear();
        Next = default;
    }

    private static byte[] Encode(ReadOnlySpan<(IncarnationId Sender, long Count)> entries)
    {
        var bytes = new byte[entries.Length * EntryBytes];
        for (var i = 0; i < entries.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * EntryBytes), entries[i].Sender.Value);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan((i * EntryBytes) + 8), entries[i].Count);
        }
        return bytes;
    }

    private byte[] Position()
    {
        TrySettle();
        return Encode([(IncarnationId.None, (long)Self.Value), .. Recent.Position]);
    }

    private void Tell(HashSet<ClientSession> sessions, byte[] position)
    {
        _encoder.Begin();
        foreach (var session in sessions)
            subscriptions.Send(session, _encoder.Position(session.PushFormat, position));
    }
}
