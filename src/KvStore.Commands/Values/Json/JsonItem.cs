namespace KvStore.Commands.Values.Json;

/// <summary>The types of JSON values.</summary>
internal enum JsonKind
{
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

/// <summary>
/// A value in <see cref="CompactJson"/>, while one command works on it. An array or object is opened only when its
/// children are asked for, so the parts that a path does not enter are copied as text.
/// </summary>
internal sealed partial class JsonItem(ReadOnlyMemory<byte> text, JsonBudget budget)
{
    private static readonly byte[] EmptyObject = [.. "{}"u8];

    private static readonly EqualityComparer<ReadOnlyMemory<byte>> SameName =
        EqualityComparer<ReadOnlyMemory<byte>>.Create(static (a, b) => a.Span.SequenceEqual(b.Span), HashOf);

    private List<JsonItem>? _children;

    /// <summary>Its text, without the changes to its children.</summary>
    public ReadOnlyMemory<byte> Text { get; private set; } = text;

    /// <summary>Its name in an object, with quotes.</summary>
    public ReadOnlyMemory<byte> Name { get; init; }

    /// <summary>Marks it for <see cref="Prune"/>.</summary>
    public bool IsRemoved { get; set; }

    public JsonBudget Budget => budget;

    public bool IsOpen => _children is not null;

    public bool IsContainer => Kind >= JsonKind.Array;

    public JsonKind Kind => (char)Text.Span[0] switch
    {
        '{' => JsonKind.Object,
        '[' => JsonKind.Array,
        '"' => JsonKind.String,
        't' or 'f' => JsonKind.Boolean,
        'n' => JsonKind.Null,
        _ => JsonKind.Number,
    };

    public JsonNumber Number => JsonNumber.Parse(Text.Span);

    /// <summary>The children of an array or object, which the caller may change.</summary>
    public List<JsonItem> Children => _hasRuns ? OpenRuns() : _children ??= AddChildren(Text[1..^1], []);

    public static JsonItem ArrayOf(List<JsonItem> items, JsonBudget budget) =>
        new("[]"u8.ToArray(), budget) { _children = items };

    public static JsonItem ObjectOf(List<JsonItem> items, JsonBudget budget) =>
        new(EmptyObject, budget) { _children = items };

    public JsonItem Named(ReadOnlyMemory<byte> name) =>
        new(Text, budget) { Name = name, _children = IsOpen ? Children : null };

    public void Replace(ReadOnlyMemory<byte> compact) => (Text, _children, _hasRuns) = (compact, null, false);

    /// <summary>The bytes of a string.</summary>
    public ReadOnlySpan<byte> Unquote()
    {
        budget.SpendBytes(Text.Length);
        return CompactJson.Unquote(Text.Span);
    }

    /// <summary>The child with a quoted name; null if there is none, or this is no object.</summary>
    public JsonItem? Find(ReadOnlySpan<byte> name)
    {
        if (Kind != JsonKind.Object)
            return null;
        if (MaySearch())
            return Search(name);
        budget.SpendBytes((long)Children.Count * name.Length);
        foreach (var child in Children)
        {
            if (name.SequenceEqual(child.Name.Span))
                return child;
        }
        return null;
    }

    public Dictionary<ReadOnlyMemory<byte>, JsonItem> ChildrenByName()
    {
        var byName = new Dictionary<ReadOnlyMemory<byte>, JsonItem>(SameName);
        foreach (var child in Children)
        {
            budget.SpendBytes(child.Name.Length);
            byName[child.Name] = child;
        }
        return byName;
    }

    /// <summary>Deep equality of unchanged values. The order of names does not count, and 1 is not 1.0.</summary>
    public bool IsEqualTo(JsonItem other)
    {
        budget.SpendBytes(Math.Min(Text.Length, other.Text.Length));
        if (Text.Span.SequenceEqual(other.Text.Span))
            return true;
        if (!IsContainer || Kind != other.Kind || Text.Length != other.Text.Length
            || Children.Count != other.Children.Count)
            return false;
        if (Kind == JsonKind.Array)
            return Children.Zip(other.Children).All(static pair => pair.First.IsEqualTo(pair.Second));
        var theirs = other.ChildrenByName();
        return Children.TrueForAll(child => theirs.TryGetValue(child.Name, out var twin) && child.IsEqualTo(twin));
    }

    /// <summary>Applies a JSON Merge Patch (RFC 7396).</summary>
    public void Merge(JsonItem patch)
    {
        if (patch.Kind != JsonKind.Object)
        {
            Replace(patch.Text);
            return;
        }
        if (Kind != JsonKind.Object)
            Replace(EmptyObject);
        var byName = MaySearch(patch.Children.Count) ? null : ChildrenByName();
        foreach (var change in patch.Children)
        {
            budget.SpendBytes(change.Name.Length);
            var child = byName is null ? Search(change.Name.Span) : byName.GetValueOrDefault(change.Name);
            if (child is null)
                _children!.Add(child = new(EmptyObject, budget) { Name = change.Name });
            child.IsRemoved = change.Kind == JsonKind.Null;
            child.Merge(change);
        }
        _children!.RemoveAll(static child => child.IsRemoved);
    }

    /// <summary>Removes the marked descendants, and counts those that are not inside another.</summary>
    public int Prune() => _children is null
        ? 0
        : _children.RemoveAll(static child => child.IsRemoved) + _children.Sum(static child => child.Prune());

    private static int HashOf(ReadOnlyMemory<byte> name)
    {
        var hash = new HashCode();
        hash.AddBytes(name.Span);
        return hash.ToHashCode();
    }
}
