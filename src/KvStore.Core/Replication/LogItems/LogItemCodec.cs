using KvStore.Core.Binary;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// The bytes of the items, one behind the other in a record: the byte that says which kind it is, and then its fields
/// (<see cref="ReplicationFields"/>), as the list below writes and reads them.
/// </summary>
public static class LogItemCodec
{
    internal const byte TimeTag = 33;
    private const byte EntriesTag = 2;

    // The keys are those of folders that exist: a kind that is no longer written keeps its own.
    private static readonly FormatTable<LogItem> Formats = new(
        new ByteFormat<LogItem, MutationsItem>(1, Write, ReadMutations),
        new ByteFormat<LogItem, EntriesItem>(EntriesTag, Write, ReadEntries),
        new ByteFormat<LogItem, FlushVersionItem>(
            3,
            static (to, item) => to.Version(item.Version),
            static (ref from) => new FlushVersionItem(from.Version())),
        new ByteFormat<LogItem, CoveredItem>(
            4, static (to, item) => to.Vector(item.Vector), static (ref from) => new CoveredItem(from.Vector())),
        new ByteFormat<LogItem, ClockReservationItem>(
            5,
            static (to, item) => to.UInt64(item.Clock),
            static (ref from) => new ClockReservationItem(from.UInt64())),
        new ByteFormat<LogItem, RebuildItem>(6, static (_, _) => { }, static (ref _) => new RebuildItem()),
        new ByteFormat<LogItem, ReadyItem>(7, static (_, _) => { }, static (ref _) => new ReadyItem()),
        new ByteFormat<LogItem, CollectedItem>(
            8,
            static (to, item) => WriteCollected(to, item.Vector, item.Clock),
            static (ref from) => new CollectedItem(from.Vector(), from.UInt64())),
        new ByteFormat<LogItem, RegistryItem>(
            9, static (to, item) => to.Block(item.State.Span), static (ref from) => new RegistryItem(from.Block())),
        new ByteFormat<LogItem, BeyondItem>(10, Write, ReadBeyond),
        new ByteFormat<LogItem, LoadingItem>(
            11,
            static (to, item) => WriteCollected(to, item.Collected, item.Clock),
            static (ref from) => new LoadingItem(from.Vector(), from.UInt64())),
        new ByteFormat<LogItem, IdentityItem>(12, Write, ReadIdentity),
        new ByteFormat<LogItem, ExpiredItem>(
            13, static (to, item) => to.Bound(item.Bound), static (ref from) => new(from.Bound())),
        new ByteFormat<LogItem, UsersItem>(
            14, static (to, item) => to.Block(item.State.Span), static (ref from) => new UsersItem(from.Block())),
        new ByteFormat<LogItem, VoterItem>(
            15, static (to, item) => to.UInt64(item.Epoch), static (ref from) => new VoterItem(from.UInt64())),
        new ByteFormat<LogItem, SlotMapItem>(16, Write, static (ref from) => new(from.Map(), from.Vote())),
        new ByteFormat<LogItem, PromiseItem>(
            17, static (to, item) => to.Version(item.Term), static (ref from) => new PromiseItem(from.Version())),
        new ByteFormat<LogItem, TailItem>(18, Write, static (ref from) => new(ReadProposal(ref from))),
        new ByteFormat<LogItem, FinalExpiryItem>(
            19, static (to, item) => to.Bound(item.Bound), static (ref from) => new(from.Bound())),
        new ByteFormat<LogItem, ClockStepItem>(28, Write, static (ref from) => new(from.Number(), from.Number())),
        new ByteFormat<LogItem, HeldWritesItem>(24, Write, static (ref from) => new(from.Int32(), from.Block())),
        new ByteFormat<LogItem, ReturnItem>(25, ReturnItem.WriteFields, ReturnItem.ReadFields),
        new ByteFormat<LogItem, RenewalsItem>(31, RenewalsItem.WriteFields, RenewalsItem.ReadFields),
        new ByteFormat<LogItem, IndexesItem>(
            32, Write, static (ref from) => new(IndexTree.Read(ref from), from.Flag())),
        new ByteFormat<LogItem, TimeItem>(
            TimeTag, static (to, item) => to.Int64(item.UnixMs), static (ref from) => new(from.Number())),
        new ByteFormat<LogItem, FlushMarkerItem>(
            34, Write, static (ref from) => new(from.Version(), from.Flag() ? from.Database() : null)),
        new ByteFormat<LogItem, CopyWaitItem>(
            35, Write, static (ref from) => new(from.Incarnation(), from.Number(), from.Incarnations())),
        new ByteFormat<LogItem, RoomsItem>(36, RoomsItem.WriteFields, RoomsItem.ReadFields),
        new ByteFormat<LogItem, BoundariesItem>(
            37,
            static (to, item) => BoundariesItem.WriteFields(to, item.Boundaries),
            static (ref from) => new(BoundariesItem.ReadFields(ref from))),
        new ByteFormat<LogItem, TruncationItem>(38, TruncationItem.WriteFields, TruncationItem.ReadFields),
        new ByteFormat<LogItem, DatabaseFlushItem>(
            39, Write, static (ref from) => new(from.Version(), from.Database())),
        new ByteFormat<LogItem, TermItem>(
            40, static (to, item) => item.Record.Write(to), static (ref from) => new(TermRecord.Read(ref from))),
        new ByteFormat<LogItem, BootItem>(
            41, static (to, item) => to.UInt64(item.Boot), static (ref from) => new(from.UInt64())),
        new ByteFormat<LogItem, AcknowledgedItem>(26, Write, ReadAcknowledged),
        new ByteFormat<LogItem, ProtocolItem>(
            20, Write, static (ref from) => new(from.Byte(), from.UInt64(), from.Byte())));

    /// <summary>Appends the bytes of <paramref name="item"/>.</summary>
    /// <exception cref="ArgumentException">A kind of item that has no bytes.</exception>
    public static void Write(ByteWriter to, LogItem item)
    {
        var format = Formats.Of(item);
        to.Byte(format.Key);
        format.Write(to, item);
    }

    /// <summary>The bytes of an <see cref="EntriesItem"/> of one record, up to that record's value.</summary>
    public static ReadOnlySpan<byte> EncodeHead(scoped in EntryRecord record)
    {
        var head = record.EncodeHead(IncarnationId.None);
        var to = new ByteWriter(sizeof(byte) + (2 * sizeof(int)) + head.Length);
        to.Byte(EntriesTag);
        to.Int32(1);
        to.Int32(head.Length + record.Value.Length);
        to.Rest(head);
        return to.Bytes;
    }

    /// <summary>
    /// Reads every item of <paramref name="source"/>; blocks point into it, so it must not be changed afterwards.
    /// </summary>
    /// <exception cref="FormatException">The bytes are not items.</exception>
    public static IEnumerable<LogItem> ReadAll(ReadOnlyMemory<byte> source)
    {
        while (!source.IsEmpty)
            yield return Read(ref source);
    }

    private static LogItem Read(ref ReadOnlyMemory<byte> source)
    {
        var from = new ByteReader(source, "log item");
        var key = from.Byte();
        var item = (Formats.Find(key) ?? throw from.Malformed($"unknown kind {key}")).Read(ref from);
        source = source[from.Position..];
        return item;
    }

    private static void Write(ByteWriter to, MutationsItem item)
    {
        to.Incarnation(item.Message.Origin);
        to.Int64(item.Message.First);
        to.Int32(item.Message.Count);
        to.Block(item.Message.Records.Span);
    }

    private static MutationsItem ReadMutations(ref ByteReader from)
    {
        var (origin, first, count, records) = (from.Incarnation(), from.Int64(), from.Int32(), from.Block());
        if (origin == IncarnationId.None || first < 1 || count < 1 || first > long.MaxValue - count)
            throw from.Malformed("mutations without an origin, a number or a record");
        EntryRecord.Validate(records.Span, count);
        return new MutationsItem(new Mutations(origin, first, count, records));
    }

    private static void Write(ByteWriter to, HeldWritesItem item)
    {
        to.Int32(item.Index);
        to.Block(item.Writes.Span);
    }

    private static void Write(ByteWriter to, IndexesItem item)
    {
        item.Indexes.Write(to);
        to.Flag(item.IsWhole);
    }

    private static void Write(ByteWriter to, ClockStepItem item)
    {
        to.Int64(item.StepMs);
        to.Int64(item.UntilMs);
    }

    private static void Write(ByteWriter to, DatabaseFlushItem item)
    {
        to.Version(item.Version);
        to.Database(item.Database);
    }

    private static void Write(ByteWriter to, FlushMarkerItem item)
    {
        to.Version(item.First);
        to.Flag(item.Database is not null);
        if (item.Database is { } database)
            to.Database(database);
    }

    private static void Write(ByteWriter to, CopyWaitItem item)
    {
        to.Incarnation(item.Origin);
        to.Int64(item.After);
        to.Incarnations(item.Witnesses);
    }

    private static void Write(ByteWriter to, TailItem item)
    {
        to.Version(item.Proposal.Term);
        Write(to, new MutationsItem(item.Proposal.Entry));
    }

    private static Proposal ReadProposal(ref ByteReader from) => new(from.Version(), ReadMutations(ref from).Message);

    private static void Write(ByteWriter to, AcknowledgedItem item)
    {
        to.UInt64(item.Id.Value);
        to.Vector(item.Position);
        to.Flag(item.NeedsValues);
        to.Flag(item.Tail is not null);
        if (item.Tail is { } tail)
            Write(to, new TailItem(tail));
    }

    private static AcknowledgedItem ReadAcknowledged(ref ByteReader from) =>
        new(new(from.UInt64()), from.Vector(), from.Flag(), from.Flag() ? ReadProposal(ref from) : null);

    private static void Write(ByteWriter to, EntriesItem item)
    {
        to.Int32(item.Count);
        to.Block(item.Records.Span);
    }

    private static EntriesItem ReadEntries(ref ByteReader from)
    {
        var (count, records) = (from.Int32(), from.Block());
        // Not read twice: a snapshot is made of these, and what applies them reads every record, and that there is
        // nothing behind.
        return count >= 0 ? new EntriesItem(count, records) : throw from.Malformed("a negative count of entries");
    }

    private static void Write(ByteWriter to, BeyondItem item)
    {
        to.Incarnation(item.Origin);
        to.Int64(item.First);
        to.Int64(item.Last);
        to.UInt64(item.Clock);
    }

    private static BeyondItem ReadBeyond(ref ByteReader from)
    {
        var item = new BeyondItem(from.Incarnation(), from.Int64(), from.Int64(), from.UInt64());
        return item.Origin != IncarnationId.None && item.First >= 1 && item.Last >= item.First
            ? item
            : throw from.Malformed("a range beyond a gap that is none");
    }

    private static void Write(ByteWriter to, IdentityItem item)
    {
        to.UInt64(item.ReplicaId.Value);
        to.Flag(item.BeginsRebuild);
    }

    private static IdentityItem ReadIdentity(ref ByteReader from) => new(new ReplicaId(from.UInt64()), from.Flag());

    private static void Write(ByteWriter to, SlotMapItem item)
    {
        to.Map(item.Map);
        to.Vote(item.Vote);
    }

    private static void Write(ByteWriter to, ProtocolItem item)
    {
        to.Byte(item.Required);
        to.UInt64(item.Cluster);
        to.Byte(item.Active);
    }

    private static void WriteCollected(ByteWriter to, VersionVector vector, ulong clock)
    {
        to.Vector(vector);
        to.UInt64(clock);
    }
}
