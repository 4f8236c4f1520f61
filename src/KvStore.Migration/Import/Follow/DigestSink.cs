using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Client;
using KvStore.Commands;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Documents;
using KvStore.DataTypes.HyperLogLogs;
using KvStore.DataTypes.Json;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Computes the <see cref="KeyDigest"/>s of a page of keys. It leaves out what Redis does not replicate exactly either:
/// a stream's idle times, counts of reads and deliveries, and consumers without pending entries.
/// </summary>
internal sealed class DigestSink(int maxValueBytes) : IRecordSink
{
    private readonly List<(byte[] Name, ModuleValueType Type)> _referring = [];
    private readonly XxHash128 _hash = new();

    // The key between Begin and End.
    private KeyDigest _digest = new(InexactTypes.None, ExpiresAtMs: null);
    private byte[] _name = [];
    private CollectionKind _kind;
    private long _index;
    private byte[] _group = [];

    /// <summary>Begins each hash, so that equal bytes in different roles differ.</summary>
    private enum Part
    {
        String,
        Registers,
        Document,
        Element,
        Member,
        Field,
        Scored,
        Entry,
        LastId,
        Group,
        Pending,
        Module,
        Reference,
    }

    /// <summary>The documents with an <see cref="ExactNumber"/>. Their digests have the nearest double.</summary>
    public int ExactDocuments { get; private set; }

    /// <summary>The keys that exist.</summary>
    public Dictionary<byte[], KeyDigest> Digests { get; } = new(BytesComparer.Instance);

    public int MaxValueBytes => maxValueBytes;

    public void String(RecordKey key, ReadOnlySpan<byte> value)
    {
        // Equal HyperLogLogs can differ in their encoding and cached count.
        if (new Sketch(value) is { IsValid: true } sketch
            && new byte[Registers.Count] is var registers && sketch.TryMergeInto(registers))
        {
            Open(key, InexactTypes.None).Sum = HashOf(Part.Registers, 0, registers);
            return;
        }
        Begin(key, CollectionKind.String);
        Item(value);
        End();
    }

    /// <summary>
    /// Adds the references in force to the digests of the keys that were read. A dump may lack them, or have ones to
    /// deleted keys.
    /// </summary>
    public async Task AddReferencesAsync(SourceNode node)
    {
        var descriptions =
            await node.SendAllAsync(_referring.Select(static key => (KvValue[])[key.Type.View.Describe, key.Name]));
        foreach (var ((name, type), description) in _referring.Zip(descriptions))
        {
            foreach (var word in type.ReferenceFields.SelectMany(f => ModuleValues.WordsOf(description.Find(f))))
                Digests[name].Sum += HashOf(Part.Reference, 0, Encoding.Latin1.GetBytes(word));
        }
    }

    // The readers of a server pass only the values of modules as payloads.
    public void Dump(RecordKey key, ReadOnlySpan<byte> payload)
    {
        var input = new ByteCursor(payload[1..]);
        if (ModuleValues.IsPayload(payload))
        {
            Open(key, InexactTypes.Modules).Sum = HashOfModule(payload);
            return;
        }
        var text = JsonDump.Read(RdbText.ReadLength(ref input), ref input, new DumpBudget(payload.Length));
        try
        {
            ExactDocuments += ExactNumber.IsIn(text) ? 1 : 0;
            var compact = CompactJson.Parse(text, new JsonBudget()).Text;
            Open(key, InexactTypes.Documents).Sum = HashOf(Part.Document, 0, compact.Span);
        }
        catch (JsonRefusedException refusal)
        {
            Skip(key, refusal.Message);
        }
    }

    public void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code) => throw new NotSupportedException();

    public void Skip(RecordKey key, string reason)
    {
        if (reason != SkipReason.Deleted)
            throw new FailedException($"not safe to switch: cannot compare {ImportReport.Show(key.Name)}: {reason}");
    }

    public void Begin(RecordKey key, CollectionKind kind)
    {
        (_kind, _index) = (kind, 0);
        Open(key, kind switch
        {
            CollectionKind.SortedSet => InexactTypes.SortedSets,
            CollectionKind.List => InexactTypes.Lists,
            _ => InexactTypes.None,
        });
        _hash.Reset();
        _hash.Append([(byte)Part.String]);
    }

    public void Item(ReadOnlySpan<byte> value)
    {
        if (_kind == CollectionKind.String)
            _hash.Append(value);
        else if (_kind == CollectionKind.List)
            _digest.Sum += HashOf(Part.Element, (ulong)_index++, value);
        else
            _digest.Sum += HashOf(Part.Member, 0, value);
    }

    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0)
    {
        var hash = HashOf(Part.Field, (ulong)deadlineMs, name, value);
        if (deadlineMs == 0)
            _digest.Sum += hash;
        else
            _digest.ExpiringFields.Add((deadlineMs, hash));
    }

    // Some encodings drop the sign of zero.
    public void Scored(ReadOnlySpan<byte> member, double score) =>
        _digest.Sum += HashOf(Part.Scored, score == 0 ? 0 : BitConverter.DoubleToUInt64Bits(score), member);

    public void Entry(EntryId id, IReadOnlyList<byte[]> fields) =>
        _digest.Sum += fields.Aggregate(id.Order, (before, field) => HashOf(Part.Entry, before, field));

    public void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId) =>
        _digest.Sum += HashOf(Part.LastId, lastId.Order, []);

    public void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead)
    {
        _group = name.ToArray();
        _digest.Sum += HashOf(Part.Group, lastDeliveredId.Order, name);
    }

    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs)
    {
    }

    public void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries) =>
        _digest.Sum += HashOf(Part.Pending, id.Order, _group, consumer);

    public void End()
    {
        if (_kind == CollectionKind.String)
            _digest.Sum = _hash.GetCurrentHashAsUInt128();
    }

    public void Abandon(string reason)
    {
        Digests.Remove(_name);
        Skip(new RecordKey(0, _name), reason);
    }

    // Two servers compress and divide a value differently, so the members that it would have here are compared.
    private UInt128 HashOfModule(ReadOnlySpan<byte> payload)
    {
        if (ModuleValues.MembersOf(payload, maxValueBytes) is not { } members)
            return HashOf(Part.Module, 0, payload);
        var type = StoreCommands.Table.Types.ModuleOf(members[0].Name[0])!;
        if (type.ReferenceFields.Count > 0)
            _referring.Add((_name, type));
        var sum = UInt128.Zero;
        foreach (var (name, value) in members.Where(member => !type.IsReference(member.Name)))
            sum += HashOf(Part.Module, 0, name, value);
        return sum;
    }

    private KeyDigest Open(RecordKey key, InexactTypes type)
    {
        (_name, _digest) = (key.Name.ToArray(), new(type, key.ExpiresAtMs));
        return Digests[_name] = _digest;
    }

    private UInt128 HashOf(Part part, UInt128 number, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        ReadOnlySpan<UInt128> header = [new((ulong)part, (ulong)first.Length), number];
        _hash.Reset();
        _hash.Append(MemoryMarshal.AsBytes(header));
        _hash.Append(first);
        _hash.Append(second);
        return _hash.GetCurrentHashAsUInt128();
    }
}
