namespace KvStore.Commands.Values.Json;

/// <content>
/// Reaches single children of a large stored value. The others stay runs: items whose text is several children.
/// </content>
internal sealed partial class JsonItem
{
    /// <summary>Beyond one search for so many bytes, parsing all children is faster.</summary>
    private const int BytesPerSearch = 2048;

    private const int MinSearches = 8;

    /// <summary>Each search also walks the parts that earlier ones have made.</summary>
    private const int MaxSearches = 256;

    private int _searches;
    private bool _hasRuns;

    // The number of children in a run; 0 for a value.
    private int _runLength;

    /// <summary>The document that it was read from, if that is large.</summary>
    public JsonSource? Source { get; init; }

    /// <summary>The children and runs; null unless it is open.</summary>
    public List<JsonItem>? Parts => _children;

    /// <summary>A quoted string that continues <see cref="Text"/>.</summary>
    public ReadOnlyMemory<byte> Appended { get; private set; }

    /// <summary>The number of children.</summary>
    public int Count => HasRuns() ? _children!.Sum(static part => part.Width) : Children.Count;

    /// <summary>The length of a string's contents.</summary>
    public int StringLength
    {
        get
        {
            if (!IsLarge)
                return Unquote().Length;
            var (document, _, outline) = Source!;
            var (start, length) = (Source.OffsetOf(Text.Span), Text.Length - 2);
            budget.SpendBytes(Math.Min(length, BytesPerSearch) + Appended.Length);
            return length + (Appended.IsEmpty ? 0 : CompactJson.Unquote(Appended.Span).Length)
                - outline.EscapeBytes(document.Span, start, start + 1 + length);
        }
    }

    // The number of brackets around it.
    private int Depth { get; init; }

    private int Width => Math.Max(_runLength, 1);

    private bool IsLarge => Text.Length > Source?.Outline.LargeBytes && Source.OffsetOf(Text.Span) >= 0;

    /// <summary>Appends the contents of a quoted string to a string.</summary>
    public void Append(ReadOnlyMemory<byte> tail)
    {
        if (!IsLarge)
            Replace((byte[])[.. Text.Span[..^1], .. tail.Span[1..]]);
        else
            Appended = Appended.IsEmpty ? tail : (byte[])[.. Appended.Span[..^1], .. tail.Span[1..]];
    }

    public JsonItem At(int index)
    {
        if (!MaySearch())
            return Children[index];
        var part = CutAt(index);
        CutAt(index + 1);
        return _children![part];
    }

    /// <summary>Removes children from an index on, and inserts others there.</summary>
    public void Splice(int index, int removed, params ReadOnlySpan<JsonItem> inserted)
    {
        var parts = MaySearch() ? _children! : Children;
        var (first, end) = _hasRuns ? (CutAt(index), CutAt(index + removed)) : (index, index + removed);
        budget.SpendBytes(parts.Count);
        parts.RemoveRange(first, end - first);
        parts.InsertRange(first, inserted);
    }

    private bool HasRuns()
    {
        if (_children is null && IsLarge)
        {
            var inner = Text[1..^1];
            (_children, _hasRuns) = ([PartOf(inner, Seek(inner, int.MaxValue).Children)], true);
        }
        return _hasRuns;
    }

    private bool MaySearch(int times = 1) =>
        (_searches += times) <= Math.Clamp(Text.Length / BytesPerSearch, MinSearches, MaxSearches) && HasRuns();

    private (int At, int Children) Seek(ReadOnlyMemory<byte> run, int commas, ReadOnlySpan<byte> name = default)
    {
        budget.Spend();
        var start = Source!.OffsetOf(run.Span);
        var (at, children) = Source.Outline.Seek(Source.Text.Span, new(start, Depth + 1), commas, name);
        return (at - start, children);
    }

    private JsonItem PartOf(ReadOnlyMemory<byte> run, int count)
    {
        if (count > 1)
            return new(run, budget) { _runLength = count };
        var name = run[..(Kind == JsonKind.Object ? JsonCursor.NameAt(run.Span).Length : 0)];
        return ChildOf(name, name.IsEmpty ? run : run[(name.Length + 1)..]);
    }

    private JsonItem ChildOf(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value) =>
        new(value, budget) { Name = name, Source = Source, Depth = Depth + 1 };

    // Makes a child the first of its part, and returns the index of that part.
    private int CutAt(int index)
    {
        var part = 0;
        for (; index > 0; index -= _children[part++].Width)
        {
            if (index < _children![part].Width)
                Cut(part, Seek(_children[part].Text, index));
        }
        return part;
    }

    private void Cut(int part, (int At, int Children) comma)
    {
        var run = _children![part];
        _children[part] = PartOf(run.Text[..comma.At], comma.Children);
        _children.Insert(part + 1, PartOf(run.Text[(comma.At + 1)..], run.Width - comma.Children));
    }

    private JsonItem? Search(ReadOnlySpan<byte> name)
    {
        for (var i = 0; i < _children!.Count; i++)
        {
            if (_children[i] is { Width: > 1 } run
                && Seek(run.Text, run.Text.Span.StartsWith(name) ? 1 : run.Width, name) is var comma
                && comma.Children < run.Width)
                Cut(i, comma);
            if (name.SequenceEqual(_children[i].Name.Span))
                return _children[i];
        }
        return null;
    }

    private List<JsonItem> OpenRuns()
    {
        List<JsonItem> children = [];
        foreach (var part in _children!)
        {
            if (part.Width == 1)
                children.Add(part);
            else
                AddChildren(part.Text, children);
        }
        _hasRuns = false;
        return _children = children;
    }

    private List<JsonItem> AddChildren(ReadOnlyMemory<byte> run, List<JsonItem> children)
    {
        budget.SpendBytes(run.Length);
        var span = run.Span;
        var scannedBytes = IsLarge ? BytesPerSearch : span.Length;
        for (int start = 0, length; start < span.Length; start += length + 1)
        {
            budget.Spend();
            var (cursor, rest) = (default(JsonCursor), span.Length - start);
            length = cursor.Next(span.Slice(start, Math.Min(rest, scannedBytes)), depth: 0) ? cursor.At - 1
                : rest <= scannedBytes ? rest
                : Seek(run[start..], commas: 1).At;
            children.Add(PartOf(run.Slice(start, length), count: 1));
        }
        return children;
    }
}
