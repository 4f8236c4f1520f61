using System.Text;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Search.Model;
using KvStore.Serving.Views;
using JsonDocuments = KvStore.DataTypes.Json.Documents;

namespace KvStore.Search.Documents;

/// <summary>
/// Reads one hash or JSON document at a time, on the store's thread. This is not a use of the key for eviction, but
/// like any read it expires due values. Beyond a limit, its methods throw <see cref="JsonRefusedException"/>.
/// </summary>
/// <param name="isJson">Keys of any other type are absent.</param>
/// <param name="maxBytes">How much may be copied from one key.</param>
internal sealed class StoredKey(bool isJson, int maxBytes)
{
    /// <summary>The memory of a copied value beside its bytes.</summary>
    private const int OverheadBytes = 32;

    /// <summary>In a longer JSON document, its outline finds a value faster than a scan.</summary>
    private const int MaxScannedBytes = 256 << 10;

    /// <summary>Each path scans the document again, so many paths are faster on its parsed form.</summary>
    private const int MaxStepsInPlace = 2_000;

    private const int BytesPerStep = 32;
    private const int StepsPerLookup = 4;
    private const int StepsPerExpirySlice = 50_000;

    private readonly KeyType _type = isJson ? KeyType.Json : KeyType.Hash;
    private ReplicaData _data = null!;
    private string _key = "";
    private byte[] _keyBytes = [];
    private byte[] _name = [];
    private JsonItem? _root;
    private long _copiedBytes;
    private long _openedAtSteps;
    private bool _ignoredUses;
    private bool _hasFieldDeadlines;

    public Budget Budget { get; private set; } = null!;

    public MemberList Members { get; private set; }

    /// <summary>No later than the first expiry of the key or of a value that was read; 0 for never.</summary>
    public long ChangesAtMs { get; private set; }

    private ReadOnlySpan<byte> Key => _keyBytes.AsSpan(0, _key.Length);

    /// <summary>False if the key is absent. <see cref="Close"/> must follow in any case.</summary>
    public bool Open(IKeyspace keyspace, string key, Budget budget)
    {
        (_data, _key, Budget, _copiedBytes) = (((DatabaseView)keyspace).Data, key, budget, 0);
        (_ignoredUses, _data.IgnoresUses) = (_data.IgnoresUses, true);
        _openedAtSteps = budget.Steps;
        budget.Spend(StepsPerLookup + (key.Length / BytesPerStep));
        if (_keyBytes.Length < key.Length)
            _keyBytes = new byte[key.Length];
        Encoding.Latin1.GetBytes(key, _keyBytes);
        var name = StorageKey.IsPlain(0, Key) ? Key : new StorageKey(0, Key).In(ref _name);
        // The read would expire all due fields at once.
        while (_data.Live.ExpireFieldSlice(name))
            budget.Spend(StepsPerExpirySlice);
        Members = _data.Members(name, out var type);
        (ChangesAtMs, _hasFieldDeadlines) = (Members.ExpiresAtMs, _data.Live.HasFieldDeadlines(name));
        if (type != _type)
            return false;
        // A hash ends with its last field, which may not be read. It lasts at least as long as any one of them.
        if (_hasFieldDeadlines)
            TryGet(Members.NameAt(0), out _);
        return true;
    }

    public void Close() => (_data.IgnoresUses, _root, Members) = (_ignoredUses, null, default);

    /// <summary>Finds a field of a hash.</summary>
    public bool TryGet(scoped ReadOnlySpan<byte> field, out EntryView entry)
    {
        Budget.Spend(StepsPerLookup + ((_key.Length + field.Length) / BytesPerStep));
        var name = NameOf(field);
        if (!_data.Live.TryGet(name, out entry))
            return false;
        NoteDeadline(entry.ExpiresAtMs);
        if (_hasFieldDeadlines)
            NoteDeadline(_data.Live.FieldDeadlineOf(name));
        return true;
    }

    /// <summary>The matches in a JSON document.</summary>
    public List<JsonItem> Find(ValuePath path)
    {
        if ((_root ??= ReadRoot()) is not { } root)
            return [];
        var before = root.Budget.Steps;
        try
        {
            return path.Find(root);
        }
        finally
        {
            Budget.Spend(1 + root.Budget.Steps - before);
        }
    }

    /// <summary>Reads a value as clients and expressions see it; false if it is absent.</summary>
    public bool TryRender(ValuePath path, bool allMatches, out string? value)
    {
        if (isJson && (FindInPlace(path) ?? Find(path)) is [var first, ..] matches)
        {
            value = allMatches ? $"[{string.Join(',', matches.Select(m => Copy(m.Text.Span)))}]" : Render(first);
            return true;
        }
        value = !isJson && TryGet(path.Bytes, out var entry) ? Copy(entry.Value) : path.IsKey ? _key : null;
        return value is not null;
    }

    public string Copy(ReadOnlySpan<byte> value)
    {
        Count(value.Length);
        return Encoding.Latin1.GetString(value);
    }

    /// <summary>Counts a value that is about to be copied.</summary>
    public void Count(int bytes)
    {
        if ((_copiedBytes += bytes + OverheadBytes) > maxBytes)
            throw new JsonRefusedException($"its values take more than {maxBytes} bytes");
        Budget.Spend(1 + (bytes / BytesPerStep));
    }

    /// <summary>The limit that a method of this class has met.</summary>
    public string ReasonOf(JsonRefusedException refusal) => _copiedBytes > maxBytes
        ? refusal.Message
        : $"its JSON paths need more than {JsonBudget.MaxSteps} steps";

    private string? Render(JsonItem item) => item.Kind switch
    {
        JsonKind.Null => null,
        JsonKind.Boolean => item.Text.Span[0] == 't' ? "1" : "0",
        JsonKind.String => Copy(item.Unquote()),
        JsonKind.Number when item.Text.Span.EndsWith(".0"u8) => Copy(item.Text.Span[..^2]),
        _ => Copy(item.Text.Span),
    };

    // Spares copying or outlining a document for a few of its values. Null if it does not apply.
    private List<JsonItem>? FindInPlace(ValuePath path)
    {
        if (_root is not null || path.Names is not [_, ..] names || Budget.Steps - _openedAtSteps > MaxStepsInPlace
            || !TryGet(OpenDocument.Member, out var entry) || entry.Value.Length > MaxScannedBytes)
            return null;
        var text = entry.Value;
        foreach (var name in names)
            text = JsonMembers.Find(text, name.Span, Budget);
        return text.IsEmpty ? [] : [new(text.ToArray(), new())];
    }

    private JsonItem? ReadRoot()
    {
        if (!TryGet(OpenDocument.Member, out var entry))
            return null;
        var documents = _data.Writes.Documents;
        var isLarge = entry.Value.Length > documents.PatchedAboveBytes;
        var open = isLarge ? documents.Open(NameOf(OpenDocument.Member)) : null;
        // Only the first read of an open document has to scan it.
        if (open?.Index is null)
            Budget.Spend(entry.Value.Length / BytesPerStep);
        return JsonDocuments.RootOf(entry, isLarge, open, new());
    }

    private ReadOnlySpan<byte> NameOf(scoped ReadOnlySpan<byte> member)
    {
        var length = new StorageKey(0, Key, _type, member).In(ref _name).Length;
        return _name.AsSpan(0, length);
    }

    private void NoteDeadline(long deadlineMs)
    {
        if (deadlineMs != 0 && (ChangesAtMs == 0 || deadlineMs < ChangesAtMs))
            ChangesAtMs = deadlineMs;
    }
}
