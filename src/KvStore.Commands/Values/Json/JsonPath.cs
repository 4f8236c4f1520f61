namespace KvStore.Commands.Values.Json;

/// <summary>A JSONPath, or a legacy path, for which commands reply with one result instead of an array.</summary>
internal sealed record JsonPath(List<PathSegment> Segments, bool IsLegacy = false)
{
    public static JsonPath LegacyRoot { get; } = new([], IsLegacy: true);

    public bool IsRoot => Segments.Count == 0;

    /// <summary>Whether it has only single names and indexes.</summary>
    public bool IsStatic =>
        Segments.TrueForAll(static s => s is PathSegment.Names { All: [_] } or PathSegment.Indexes { All: [_] });

    public bool HasFilter => Segments.Exists(static s => s is PathSegment.Children { Filter: not null });

    public JsonPath Parent => new(Segments[..^1]);

    /// <summary>The matches, in order. A value may be matched more than once.</summary>
    public List<JsonItem> Find(JsonItem root, JsonItem? start = null)
    {
        List<JsonItem> found = [start ?? root];
        for (var i = 0; i < Segments.Count && found.Count > 0; i++)
        {
            List<JsonItem> next = [];
            foreach (var item in found)
            {
                var before = next.Count;
                if (item.IsContainer)
                    Segments[i].Select(item, root, next);
                root.Budget.Spend(next.Count - before);
            }
            found = next;
        }
        return found;
    }
}

/// <summary>One step of a path.</summary>
internal closed record PathSegment
{
    /// <summary>Adds the matches in an array or object.</summary>
    public abstract void Select(JsonItem item, JsonItem root, List<JsonItem> found);

    internal sealed record Names(List<ReadOnlyMemory<byte>> All) : PathSegment
    {
        public override void Select(JsonItem item, JsonItem root, List<JsonItem> found)
        {
            for (var i = 0; i < All.Count && item.Kind == JsonKind.Object; i++)
            {
                if (item.Find(All[i].Span) is { } child)
                    found.Add(child);
            }
        }
    }

    internal sealed record Indexes(List<long> All) : PathSegment
    {
        public override void Select(JsonItem item, JsonItem root, List<JsonItem> found)
        {
            if (item.Kind != JsonKind.Array)
                return;
            item.Budget.Spend(All.Count);
            foreach (var index in All)
            {
                var at = index < 0 ? index + item.Count : index;
                if (at >= 0 && at < item.Count)
                    found.Add(item.At((int)at));
            }
        }
    }

    internal sealed record Slice(long Start, long End, long Step) : PathSegment
    {
        /// <summary>A position from 0 to the count. A negative index counts from the end.</summary>
        public static int Clamp(long index, int count) => (int)Math.Clamp(index < 0 ? index + count : index, 0, count);

        public override void Select(JsonItem item, JsonItem root, List<JsonItem> found)
        {
            var count = item.Kind == JsonKind.Array ? item.Count : 0;
            for (var at = Clamp(Start, count); at < Clamp(End, count); at += (int)Math.Min(Step, count))
                found.Add(item.At(at));
        }
    }

    /// <summary>The children that pass a filter; all of them without one.</summary>
    internal sealed record Children(PathFilter? Filter = null) : PathSegment
    {
        public override void Select(JsonItem item, JsonItem root, List<JsonItem> found) =>
            found.AddRange(Filter is null ? item.Children : item.Children.Where(child => Filter(child, root)));
    }

    /// <summary>The value and all arrays and objects within it, for the next segment to select from.</summary>
    internal sealed record Descent : PathSegment
    {
        public override void Select(JsonItem item, JsonItem root, List<JsonItem> found)
        {
            found.Add(item);
            item.Budget.Spend(item.Children.Count);
            foreach (var child in item.Children.Where(static child => child.IsContainer))
                Select(child, root, found);
        }
    }
}
