namespace KvStore.Search.Aggregation;

/// <summary>A cursor between two reads. Only a reply replaces it, so a read that fails loses no rows.</summary>
internal closed record Cursor(CursorOptions Options)
{
    /// <summary>0 until its first reply.</summary>
    public long Id { get; init; }

    /// <summary>The next row or key.</summary>
    public int Position { get; init; }

    public abstract bool IsAtEnd { get; }

    public abstract long Bytes { get; }
}

/// <summary>A cursor over finished rows, such as groups.</summary>
internal sealed record RowCursor(CursorOptions Options, Results Results) : Cursor(Options)
{
    public override bool IsAtEnd => Position == Results.Count;

    public override long Bytes => Results.Bytes;
}

/// <summary>A cursor over documents, which each read loads from their current owners.</summary>
/// <param name="Options">Its settings.</param>
/// <param name="Request">The request that opened it.</param>
/// <param name="Keys">The documents that come next.</param>
/// <param name="Total">The count in each reply, as of the first.</param>
internal sealed record KeyCursor(CursorOptions Options, AggregateRequest Request, KeyList Keys, long Total)
    : Cursor(Options)
{
    /// <summary>An estimate for the parsed request, by the length of its text.</summary>
    private const int BytesPerCharacter = 16;

    /// <summary>A row for each key, as of the first reply, for reads that cannot wait for other groups.</summary>
    public Results? Copy { get; init; }

    public override bool IsAtEnd => Position == Keys.Count && Keys.IsLast;

    public override long Bytes =>
        Keys.Bytes + (Copy?.Bytes ?? 0) + (BytesPerCharacter * Request.Arguments.Sum(static text => text.Length + 1L));
}
