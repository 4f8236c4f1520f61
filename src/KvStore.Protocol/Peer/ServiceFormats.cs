using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages between the services of nodes.
/// <code>
/// published  sender 8, number 8, position, dependencies, messages to the end
/// mark       sender 8, replica 8, of the group 1, serial 8, confirmed 8, dropped 8, last 8
/// receipt    receiver 8, serial 8, received 8, gap 1
/// named      count 4, each: class 4, name as short text, database 4, key block; then mutations
/// update     sender 8, receiver 8, epoch 8, receiver's epoch 8, sequence 8, acknowledged 8,
///            count 4, each: kind 1, name block, number 8, text block
/// script     sender 8, run 8, ended 1, elapsed 8, count 4, each: word block
/// kill       receiver 8, run 8
/// </code>
/// </summary>
internal static class ServiceFormats
{
    private const int FixedBytes = 52;
    private const int EventBytes = 13;

    /// <summary>Leaves room to count on from an item's number without an overflow.</summary>
    private const long MaxItemNumber = long.MaxValue / 2;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, PublishedBatch>((byte)'p', Write, ReadPublished, SizeOf),
        new ByteFormat<PeerMessage, PublishedMark>(
            (byte)'*',
            Write,
            static (ref from) => new(
                from.Incarnation(), from.Incarnation(), from.Flag(), from.Number(), from.Number(), from.Number(),
                from.Number())),
        new ByteFormat<PeerMessage, PublishedReceipt>(
            (byte)'+', Write, static (ref from) => new(from.Incarnation(), from.Number(), from.Number(), from.Flag())),
        new ByteFormat<PeerMessage, NamedMutations>((byte)'n', Write, ReadNamed, SizeOf),
        new ByteFormat<PeerMessage, SharedUpdate>((byte)'u', Write, ReadUpdate, SizeOf),
        new ByteFormat<PeerMessage, LongScript>((byte)'f', Write, ReadScript),
        new ByteFormat<PeerMessage, KillScript>(
            (byte)'j', Write, static (ref from) => new(from.Incarnation(), from.Number())),
    ];

    private static void Write(ByteWriter to, PublishedMark mark)
    {
        to.Incarnation(mark.Sender);
        to.Incarnation(mark.Replica);
        to.Flag(mark.IsOfGroup);
        to.Int64(mark.Serial);
        to.Int64(mark.Confirmed);
        to.Int64(mark.Dropped);
        to.Int64(mark.Last);
    }

    private static void Write(ByteWriter to, PublishedReceipt receipt)
    {
        to.Incarnation(receipt.Receiver);
        to.Int64(receipt.Serial);
        to.Int64(receipt.Received);
        to.Flag(receipt.HasGap);
    }

    private static void Write(ByteWriter to, KillScript kill)
    {
        to.Incarnation(kill.Receiver);
        to.Int64(kill.Run);
    }

    private static void Write(ByteWriter to, LongScript script)
    {
        to.Incarnation(script.Sender);
        to.Int64(script.Run);
        to.Flag(script.HasEnded);
        to.Int64(script.ElapsedMs);
        to.Int32(script.Call.Count);
        foreach (var word in script.Call)
            to.Block(word);
    }

    private static LongScript ReadScript(ref ByteReader from)
    {
        var script = new LongScript(from.Incarnation(), from.Number(), from.Flag(), from.Number(), []);
        var words = new byte[from.Count(sizeof(int))][];
        for (var i = 0; i < words.Length; i++)
            words[i] = from.Block().ToArray();
        return script with { Call = words };
    }

    private static int SizeOf(PublishedBatch batch) =>
        sizeof(ulong) + sizeof(long) + (2 * sizeof(int)) + batch.Messages.Length
        + ((batch.Position.Count + batch.Dependencies.Count) * ReplicationFields.VectorEntryBytes);

    private static int SizeOf(NamedMutations named) =>
        FixedBytes + MutationFormats.SizeOf(named.Mutations)
        + named.Events.Sum(static e => EventBytes + e.Name.Length + e.Key.Length);

    private static int SizeOf(SharedUpdate update) => FixedBytes + update.Items.Sum(static item => item.SizeBytes);

    private static void Write(ByteWriter to, PublishedBatch batch)
    {
        to.Incarnation(batch.Sender);
        to.Int64(batch.Number);
        to.Vector(batch.Position);
        to.Vector(batch.Dependencies);
        to.Rest(batch.Messages.Span);
    }

    private static PublishedBatch ReadPublished(ref ByteReader from)
    {
        var (sender, number, position, others) = (from.Incarnation(), from.Number(), from.Vector(), from.Vector());
        var batch = new PublishedBatch(sender, number, position, from.Rest()) { Dependencies = others };
        PublishedMessages.Validate(batch.Messages.Span);
        return batch;
    }

    private static void Write(ByteWriter to, NamedMutations named)
    {
        to.Int32(named.Events.Count);
        foreach (var keyEvent in named.Events)
        {
            to.Int32(keyEvent.Class);
            to.ShortText(keyEvent.Name);
            to.Int32(keyEvent.Database);
            to.Block(keyEvent.Key.Span);
        }
        MutationFormats.Write(to, named.Mutations);
    }

    private static NamedMutations ReadNamed(ref ByteReader from)
    {
        var events = new NamedEvent[from.Count(EventBytes)];
        foreach (ref var keyEvent in events.AsSpan())
            keyEvent = new(from.Int32(), from.ShortText(), from.Int32(), from.Block());
        return new(MutationFormats.ReadMutations(ref from), events);
    }

    private static void Write(ByteWriter to, SharedUpdate update)
    {
        to.Incarnation(update.Sender);
        to.Incarnation(update.Receiver);
        to.Int64(update.Epoch);
        to.Int64(update.ReceiverEpoch);
        to.Int64(update.Sequence);
        to.Int64(update.Acknowledged);
        to.Int32(update.Items.Count);
        foreach (var item in update.Items)
        {
            to.Byte((byte)item.Kind);
            to.Block(item.Name);
            to.Int64(item.Number);
            to.Block(item.Text.Span);
        }
    }

    private static SharedUpdate ReadUpdate(ref ByteReader from) => new(
        from.Incarnation(), from.Incarnation(), from.Number(), from.Number(), from.Number(), from.Number(),
        ReadItems(ref from));

    private static SharedItem[] ReadItems(ref ByteReader from)
    {
        var items = new SharedItem[from.Count(SharedItem.FixedBytes)];
        foreach (ref var item in items.AsSpan())
        {
            item = new((SharedKind)from.Byte(), from.Block().ToArray(), from.Number(), from.Block());
            if (!Enum.IsDefined(item.Kind) || item.Number > MaxItemNumber)
                throw from.Malformed("a shared item of an unknown kind, or with a number out of range");
        }
        return items;
    }
}
