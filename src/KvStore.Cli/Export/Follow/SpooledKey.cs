using System.Text;
using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// Turns one large key into the commands that build <see cref="ExportCheckpoint.PartialKey"/>. They wait in a
/// temporary file, so that the key need not fit in memory.
/// <code>
/// file = { count, { length, word } }
/// </code>
/// </summary>
internal sealed class SpooledKey(KeyAddress address, TargetAbilities abilities) : IRecordSink, ILargeKey, IDisposable
{
    /// <summary>The target runs this much in some tens of milliseconds, during which the small keys wait.</summary>
    private const int BatchBytes = 256 * 1024;

    private static readonly ImportTarget Limits = new(int.MaxValue, KeyCopier.MaxValueBytes, int.MaxValue);
    private static readonly byte[] Name = Encoding.ASCII.GetBytes(ExportCheckpoint.PartialKey);

    private readonly BinaryWriter _file = new(ScratchFile.Create());
    private readonly StreamBuffer _stream = new(Limits) { IsForRedis70 = true };
    private MemberBuffer? _members;
    private long _memberCount;

    /// <summary>False if the key was deleted or replaced while it was read.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>The latest deadline of a field, as it was passed; 0 if none has one.</summary>
    public long LastFieldDeadlineMs { get; private set; }

    /// <summary>A value that must be restored under its own name, since Redis would drop its references.</summary>
    public byte[]? UnstagedPayload { get; private set; }

    public int MaxValueBytes => BatchBytes;

    public int MaxStringBytes => KeyCopier.MaxValueBytes;

    string? ILargeKey.Refusal => null;

    public void String(RecordKey key, ReadOnlySpan<byte> value)
    {
        Write("SET"u8, [value.ToArray()], members: 0);
        IsWhole = true;
    }

    public void Dump(RecordKey key, ReadOnlySpan<byte> payload)
    {
        if (abilities.ObstacleTo(payload) is { } obstacle)
            throw TargetAbilities.Unstorable(address, obstacle);
        if (ModuleValues.TypeOf(payload) is { ReferenceFields.Count: > 0 })
            UnstagedPayload = payload.ToArray();
        else
            Restore(payload);
        IsWhole = true;
    }

    public void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code) => throw new NotSupportedException();

    public void Skip(RecordKey key, string reason) => Abandon(reason);

    public void Begin(RecordKey key, CollectionKind kind) =>
        _members = kind == CollectionKind.Stream ? null : new MemberBuffer(kind);

    public void Item(ReadOnlySpan<byte> value) => Add(value, [], score: 0);

    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0)
    {
        if (deadlineMs != 0 && !abilities.HasFieldDeadlines)
            throw TargetAbilities.Unstorable(address, TargetAbilities.NoFieldDeadlines);
        LastFieldDeadlineMs = Math.Max(LastFieldDeadlineMs, deadlineMs);
        Add(name, value, score: deadlineMs);
    }

    public void Scored(ReadOnlySpan<byte> member, double score) => Add(member, [], score);

    public void Entry(EntryId id, IReadOnlyList<byte[]> fields) =>
        _stream.AddEntry(id, fields, fields.Sum(static field => (long)field.Length));

    public void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId) =>
        _stream.Counters = new(lastId, entriesAdded, maxDeletedId);

    public void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead) =>
        _stream.AddGroup(name, lastDeliveredId, entriesRead);

    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs) =>
        _stream.AddConsumer(name.ToArray(), seenAtMs, activeAtMs);

    public void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries) =>
        _stream.AddPending(id, consumer.ToArray(), deliveredAtMs, deliveries);

    public void End()
    {
        IsWhole = _members is null || _memberCount > 0;
        if (_members is { Count: > 0 })
            _members.WriteTo(this);
        if (_members is not null)
            return;
        Restore(_stream.IsLarge ? _stream.GroupsToPayload() : _stream.ToPayload());
        if (_stream.IsLarge)
            _stream.WriteTo(this);
    }

    public void Abandon(string reason)
    {
        if (reason != SkipReason.Deleted)
            throw new FailedException($"cannot copy {address}: {reason}");
    }

    public void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members)
    {
        _file.Write7BitEncodedInt(2 + words.Count);
        foreach (var word in words.Prepend(Name).Prepend(command.ToArray()))
        {
            _file.Write7BitEncodedInt(word.Length);
            _file.Write(word);
        }
    }

    /// <summary>Reads the commands back.</summary>
    public IEnumerable<List<KvValue[]>> Batches()
    {
        var file = _file.BaseStream;
        var end = file.Position;
        file.Position = 0;
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        while (file.Position < end)
        {
            List<KvValue[]> batch = [];
            for (var limit = Math.Min(end, file.Position + BatchBytes); file.Position < limit;)
            {
                batch.Add(new KvValue[reader.Read7BitEncodedInt()]);
                for (var i = 0; i < batch[^1].Length; i++)
                    batch[^1][i] = reader.ReadBytes(reader.Read7BitEncodedInt());
            }
            yield return batch;
        }
    }

    void ILargeKey.Commit() => throw new NotSupportedException();

    void ILargeKey.Discard() => throw new NotSupportedException();

    public void Dispose()
    {
        _stream.Dispose();
        _file.Dispose();
    }

    private void Restore(ReadOnlySpan<byte> payload) =>
        Write("RESTORE"u8, ["0"u8.ToArray(), abilities.Adapt(payload.ToArray()).ToArray()], members: 0);

    private void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, double score)
    {
        _members!.Add(name, value, score);
        _memberCount++;
        if (_members.Count < ExportTarget.MaxMembersPerCommand && _members.Bytes < BatchBytes)
            return;
        _members.WriteTo(this);
        _members.Clear();
    }
}
