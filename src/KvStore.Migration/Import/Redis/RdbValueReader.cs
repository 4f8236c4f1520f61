using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.DataTypes.Hashes;
using KvStore.DataTypes.Json;
using KvStore.DataTypes.Lists;
using KvStore.DataTypes.Sets;
using KvStore.DataTypes.SortedSets;
using KvStore.DataTypes.Streams;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>Passes a value of an RDB file or a DUMP payload to a sink, using the readers of RESTORE.</summary>
internal sealed class RdbValueReader(IRecordSink sink, Func<long, long>? mapDeadline = null) : IStreamVisitor
{
    /// <summary>A packed list is one string, which may have other elements besides the longest allowed.</summary>
    private const int PackingBytes = 1024 * 1024;

    /// <summary>Redis's own limit for a string.</summary>
    private const int MaxStringBytes = 512 * 1024 * 1024;

    private readonly int _maxLength = Math.Min(sink.MaxValueBytes, MaxStringBytes) + PackingBytes;
    private DumpBudget? _budget;
    private DumpBudget? _strings;
    private RdbValueReader? _checker;

    /// <summary>Whether the format is that of a type which this store has, or of any module.</summary>
    public static bool CanRead(DumpFormat format) =>
        format.Type is DumpPayload.StringType or JsonDump.ModuleType || KindOf(format) is not null;

    /// <summary>A budget in which no string has been too long yet.</summary>
    public DumpBudget NextBudget() => _budget is { IsTooLong: false } ? _budget : _budget = new(_maxLength);

    /// <summary>Reads a value for which <see cref="CanRead"/> is true.</summary>
    public void Read(scoped RecordKey key, DumpFormat format, ref ByteCursor input)
    {
        if (format.Type == DumpPayload.StringType)
        {
            _strings = _strings is { IsTooLong: false } ? _strings : new(Math.Max(_maxLength, sink.MaxStringBytes));
            var value = RdbText.Read(ref input, _strings);
            if (_strings.IsTooLong)
                sink.Skip(key, SkipReason.ValueTooLong);
            else
                sink.String(key, value);
            return;
        }
        var budget = NextBudget();
        if (format.Type == JsonDump.ModuleType)
        {
            ReadModule(key, ref input, budget);
            return;
        }
        var kind = KindOf(format)!.Value;
        sink.Begin(key, kind);
        ReadMembers(kind, format, ref input, budget);
        if (budget.IsTooLong)
            sink.Abandon(SkipReason.ValueTooLong);
        else
            sink.End();
    }

    /// <summary>Reads a payload of DUMP. Returns false, and passes nothing, if it is unknown or malformed.</summary>
    public bool TryReadPayload(RecordKey key, ReadOnlySpan<byte> payload)
    {
        if (payload.Length <= DumpPayload.FooterBytes || !DumpPayload.IsSound(payload))
            return false;
        var format = new DumpFormat(payload[0], DumpPayload.VersionOf(payload));
        if (!CanRead(format))
            return false;
        // The sink cannot take back members, so the payload is checked first.
        var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes]);
        var trial = input;
        if (format.Type == JsonDump.ModuleType && !IsKnown(RdbText.ReadLength(ref trial)))
            return false;
        trial = input;
        _checker ??= new(new CheckingSink(sink.MaxValueBytes, static () => { }));
        _checker.Read(key, format, ref trial);
        if (trial.HasFailed)
            return false;
        Read(key, format, ref input);
        return true;
    }

    void IStreamVisitor.Entry(StreamId id, List<byte[]> parts) => sink.Entry(IdOf(id), parts);

    void IStreamVisitor.State(StreamState state) =>
        sink.Counters(IdOf(state.LastId), state.EntriesAdded, IdOf(state.MaxDeletedId));

    void IStreamVisitor.Group(byte[] name, GroupPosition position) =>
        sink.Group(name, IdOf(position.LastDelivered), position.EntriesRead);

    void IStreamVisitor.Consumer(byte[] name, ConsumerTimes times) =>
        sink.Consumer(name, times.SeenAtMs, times.ActiveAtMs);

    void IStreamVisitor.Pending(StreamId id, byte[] consumer, Delivery delivery) =>
        sink.Pending(IdOf(id), consumer, delivery.AtMs, delivery.Count);

    private static bool IsKnown(ulong module) => JsonDump.CanRead(module) || ModuleValues.IsKnown(module);

    private static EntryId IdOf(StreamId id) => new(id.Ms, id.Sequence);

    private static CollectionKind? KindOf(DumpFormat format) =>
        HashDump.CanRead(format) ? CollectionKind.Hash
        : ListDump.CanRead(format) ? CollectionKind.List
        : SetType.CanRead(format) ? CollectionKind.Set
        : SortedSetDump.CanRead(format) ? CollectionKind.SortedSet
        : StreamDumpReader.CanRead(format) ? CollectionKind.Stream
        : null;

    private void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs) =>
        sink.Field(name, value, deadlineMs == 0 || mapDeadline is null ? deadlineMs : mapDeadline(deadlineMs));

    private void ReadModule(scoped RecordKey key, ref ByteCursor input, DumpBudget budget)
    {
        var id = RdbText.ReadLength(ref input);
        if (!IsKnown(id))
        {
            sink.Skip(key, $"{SkipReason.UnsupportedType} {ForeignValues.SkipModule(id, ref input)}");
            return;
        }
        var payload = JsonDump.CanRead(id)
            ? JsonDump.PayloadOf(JsonDump.Read(id, ref input, budget))
            : ModuleDump.ReadPayload(id, ref input, budget);
        if (budget.IsTooLong)
            sink.Skip(key, SkipReason.ValueTooLong);
        else
            sink.Dump(key, payload);
    }

    private void ReadMembers(CollectionKind kind, DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        switch (kind)
        {
            case CollectionKind.Hash:
                HashDump.Read(format, ref input, budget, OnField);
                break;
            case CollectionKind.List:
                ListDump.Read(format, ref input, budget, sink.Item);
                break;
            case CollectionKind.Set:
                SetType.Read(format, ref input, budget, sink.Item);
                break;
            case CollectionKind.SortedSet:
                SortedSetDump.Read(format, ref input, budget, sink.Scored);
                break;
            default:
                StreamDumpReader.Read(format, ref input, budget, this);
                break;
        }
    }
}
