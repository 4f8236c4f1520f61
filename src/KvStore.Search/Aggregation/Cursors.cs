using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Aggregation;

/// <summary>The open cursors of this node. Used on the store's thread.</summary>
/// <param name="time">Measures idle time.</param>
/// <param name="seed">Must differ between nodes and starts, so that an id from elsewhere is not found here.</param>
/// <param name="isDefined">False once an index is dropped or altered.</param>
/// <param name="maxBytes">Bounds the rows and keys of all cursors.</param>
internal sealed class Cursors(TimeProvider time, int seed, Func<IndexSchema, bool> isDefined, long maxBytes)
{
    /// <summary>Each tick visits all cursors.</summary>
    public const int MaxCount = 1024;

    private readonly Dictionary<long, Entry> _open = [];
    private readonly Random _random = new(seed);

    public int Count => _open.Count;

    public long Bytes { get; private set; }

    public long FreeBytes => maxBytes - Bytes;

    /// <summary>A seed for the random choices of one request.</summary>
    public int NextSeed() => _random.Next();

    /// <summary>Replies with the next of some finished rows.</summary>
    public void WriteNext(ReplyWriter reply, Cursor cursor, Results results)
    {
        var end = cursor.Position + Math.Min(cursor.Options.Count, results.Count - cursor.Position);
        Write(reply, results, cursor.Position..end, cursor with { Position = end });
    }

    /// <summary>
    /// Replies with <c>[rows, id]</c>, and keeps the rest of the cursor. The id is 0 after the last row. Nothing
    /// changes if the reply is too long.
    /// </summary>
    public void Write(ReplyWriter reply, Results results, Range rows, Cursor rest)
    {
        if (rest is { Id: 0, IsAtEnd: false } && (Count == MaxCount || rest.Bytes > FreeBytes))
        {
            reply.Error($"ERR a node keeps at most {MaxCount} cursors with {maxBytes >> 20} MiB of rows; "
                + "delete unused cursors, or narrow the query");
            return;
        }
        var id = rest.Id == 0 ? NewId() : rest.Id;
        var (start, count) = rows.GetOffsetAndLength(results.Count);
        reply.Array(2);
        results.Write(reply, start, count);
        reply.Integer(rest.IsAtEnd ? 0 : id);
        Remove(id);
        if (rest.IsAtEnd)
            return;
        _open[id] = new(rest with { Id = id }) { UsedAt = time.GetTimestamp() };
        Bytes += rest.Bytes;
    }

    /// <summary>
    /// <c>FT.CURSOR READ index id [COUNT count]</c>. The count also applies to later reads. It either replies, or
    /// returns a cursor whose documents the caller must load.
    /// </summary>
    public KeyCursor? Read(ref CommandContext context)
    {
        var count = 0L;
        if (!context.TryInteger(3, out var id) || (context.Count == 6 && !context.TryInteger(5, out count)))
            return null;
        if (context.Count != 4 && (context.Count != 6 || !context.Is(4, "COUNT"u8) || count is < 0 or > int.MaxValue))
        {
            context.Reply.Error("ERR syntax error"u8);
            return null;
        }
        var cursor = Find(ref context, id);
        if (cursor is null)
            context.Reply.Error(NotFound(id));
        else if (count > 0)
            cursor = cursor with { Options = cursor.Options with { Count = (int)count } };
        if (cursor is RowCursor finished)
            WriteNext(context.Reply, finished, finished.Results);
        return cursor as KeyCursor;
    }

    /// <summary>The current state of a cursor that <see cref="Read"/> returned. It is not idle during a read.</summary>
    public KeyCursor Claim(long id, Func<bool> isReading)
    {
        if (_open.GetValueOrDefault(id) is not { Cursor: KeyCursor cursor } entry)
            throw new SearchException(NotFound(id));
        entry.IsReading = isReading;
        return cursor;
    }

    public bool IsCurrent(Cursor cursor) => ReferenceEquals(_open.GetValueOrDefault(cursor.Id)?.Cursor, cursor);

    /// <summary><c>FT.CURSOR DEL index id</c>.</summary>
    public void Delete(ref CommandContext context)
    {
        if (!context.TryInteger(3, out var id))
            return;
        if (Find(ref context, id) is null)
        {
            context.Reply.Error("Cursor does not exist"u8);
            return;
        }
        Remove(id);
        context.Reply.Ok();
    }

    /// <summary>Frees the cursors that were idle for too long, or have lost their index or permissions.</summary>
    public void Tick()
    {
        foreach (var (id, entry) in _open)
        {
            if (entry.IsReading?.Invoke() == false)
                (entry.IsReading, entry.UsedAt) = (null, time.GetTimestamp());
            if (HasExpired(entry))
                Remove(id);
        }
    }

    private static string NotFound(long id) => $"Cursor not found, id: {id}";

    // Redis.OM reads an id as a 32-bit integer.
    private int NewId()
    {
        var id = 0;
        while (id == 0 || _open.ContainsKey(id))
            id = _random.Next();
        return id;
    }

    private bool HasExpired(Entry entry)
    {
        var options = entry.Cursor.Options;
        return (entry.IsReading is null && time.GetElapsedTime(entry.UsedAt).TotalMilliseconds > options.IdleMs)
            || !isDefined(options.Schema) || !options.Admits(options.User, options.Alias);
    }

    private Cursor? Find(ref CommandContext context, long id) =>
        _open.TryGetValue(id, out var entry) && !HasExpired(entry)
        && entry.Cursor.Options.Admits(context.Session.User, Encoding.Latin1.GetString(context[2]))
            ? entry.Cursor
            : null;

    private void Remove(long id)
    {
        if (_open.Remove(id, out var entry))
            Bytes -= entry.Cursor.Bytes;
    }

    private sealed class Entry(Cursor cursor)
    {
        public Cursor Cursor => cursor;

        public long UsedAt { get; set; }

        public Func<bool>? IsReading { get; set; }
    }
}
