using System.Globalization;
using System.Text;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>A sink that describes each record in a line: <c>database/key[@expiry] type members</c>.</summary>
internal sealed class RecordedKeys : IRecordSink
{
    private readonly List<string> _members = [];
    private string? _open;
    private CollectionKind _kind;

    public List<string> Lines { get; } = [];

    public int MaxValueBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Called for each element of a list or set.</summary>
    public Action? OnItem { get; init; }

    public static async Task<List<string>> OfFileAsync(byte[] file, int maxValueBytes = 1024)
    {
        var keys = new RecordedKeys { MaxValueBytes = maxValueBytes };
        using var source = new RdbFileSource(new MemoryStream(file));
        await source.ReadAsync(keys);
        return keys.Lines;
    }

    public void String(RecordKey key, ReadOnlySpan<byte> value) => Add(key, $"String {Text(value)}");

    public void Dump(RecordKey key, ReadOnlySpan<byte> payload) => throw new NotSupportedException();

    public void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code) => Add(new RecordKey(0, name), "library");

    public void Skip(RecordKey key, string reason) => Add(key, $"skipped: {reason}");

    public void Begin(RecordKey key, CollectionKind kind)
    {
        _open.ShouldBeNull();
        (_open, _kind) = (Name(key), kind);
        _members.Clear();
    }

    public void Item(ReadOnlySpan<byte> value)
    {
        _members.Add(Text(value));
        OnItem?.Invoke();
    }

    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0) =>
        _members.Add($"{Text(name)}={Text(value)}" + (deadlineMs == 0 ? "" : $"@{deadlineMs}"));

    public void Scored(ReadOnlySpan<byte> member, double score) =>
        _members.Add($"{Text(member)}={score.ToString(CultureInfo.InvariantCulture)}");

    public void Entry(EntryId id, IReadOnlyList<byte[]> fields) =>
        _members.Add($"{id} {string.Join(' ', fields.Select(static part => Text(part)))}");

    public void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId) =>
        _members.Add($"last {lastId} added {entriesAdded} deleted {maxDeletedId}");

    public void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead) =>
        _members.Add($"group {Text(name)} at {lastDeliveredId} read {entriesRead}");

    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs) =>
        _members.Add($"consumer {Text(name)}");

    public void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries) =>
        _members.Add($"pending {id} '{Text(consumer)}' x{deliveries} at {deliveredAtMs}");

    public void End()
    {
        if (_kind is not (CollectionKind.List or CollectionKind.Stream))
            _members.Sort(StringComparer.Ordinal);
        Close($"{_kind} {string.Join(',', _members)}");
    }

    public void Abandon(string reason) => Close($"skipped: {reason}");

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    private static string Name(RecordKey key) =>
        $"{key.Database}/{Text(key.Name)}{(key.ExpiresAtMs is { } time ? $"@{time}" : "")}";

    private void Add(RecordKey key, string description)
    {
        _open.ShouldBeNull();
        Lines.Add($"{Name(key)} {description}");
    }

    private void Close(string description)
    {
        Lines.Add($"{_open.ShouldNotBeNull()} {description}");
        _open = null;
    }
}
