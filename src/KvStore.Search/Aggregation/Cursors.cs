using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>The open cursors of this node, each with its finished rows. Used on the store's thread.</summary>
/// <param name="time">Measures idle time.</param>
/// <param name="seed">Must differ between nodes and starts, so that an id from elsewhere is not found here.</param>
/// <param name="isDefined">False once an index is dropped or altered.</param>
/// <param name="maxBytes">Bounds the rows of all cursors.</param>
internal sealed class Cursors(TimeProvider time, int seed, Func<IndexSchema, bool> isDefined, long maxBytes = 256 << 20)
{
    /// <summary>Each tick visits all cursors.</summary>
    public const int MaxCount = 1024;

    private readonly Dictionary<long, Cursor> _open = [];
    private readonly Random _random = new(seed);

    public int Count => _open.Count;

    public long Bytes { get; private set; }

    /// <summary>A seed for the random choices of one request.</summary>
    public int NextSeed() => _random.Next();

    /// <summary>Replies with the first rows, and keeps the results if there are more.</summary>
    public void Open(ReplyWriter reply, Results results, CursorOptions options)
    {
        if (results.Count > options.Count && (Count == MaxCount || Bytes + results.Bytes > maxBytes))
        {
            reply.Error($"ERR a node keeps at most {MaxCount} cursors with {maxBytes >> 20} MiB of rows; "
                + "delete unused cursors, or narrow the query");
            return;
        }
        // Redis.OM reads an id as a 32-bit integer.
        var id = 0;
        while (id == 0 || _open.ContainsKey(id))
            id = _random.Next();
        WriteNext(reply, id, new(results, options, 0, 0));
    }

    /// <summary><c>FT.CURSOR READ index id [COUNT count]</c>. The count also applies to later reads.</summary>
    public void Read(ref CommandContext context)
    {
        var count = 0L;
        if (!context.TryInteger(3, out var id) || (context.Count == 6 && !context.TryInteger(5, out count)))
            return;
        if (context.Count != 4 && (context.Count != 6 || !context.Is(4, "COUNT"u8) || count is < 0 or > int.MaxValue))
            context.Reply.Error("ERR syntax error"u8);
        else if (Find(ref context, id) is not { } cursor)
            context.Reply.Error($"Cursor not found, id: {id}");
        else if (count == 0)
            WriteNext(context.Reply, id, cursor);
        else
            WriteNext(context.Reply, id, cursor with { Options = cursor.Options with { Count = (int)count } });
    }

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
        foreach (var (id, cursor) in _open)
        {
            if (HasExpired(cursor))
                Remove(id);
        }
    }

    private bool HasExpired(Cursor cursor) =>
        time.GetElapsedTime(cursor.ReadAt).TotalMilliseconds > cursor.Options.IdleMs
        || !isDefined(cursor.Options.Schema) || !cursor.Options.Admits(cursor.Options.User, cursor.Options.Alias);

    private Cursor? Find(ref CommandContext context, long id) =>
        _open.TryGetValue(id, out var cursor) && !HasExpired(cursor)
        && cursor.Options.Admits(context.Session.User, Encoding.Latin1.GetString(context[2]))
            ? cursor
            : null;

    // [rows, id]; the id is 0 after the last row. Nothing changes if the reply is too long.
    private void WriteNext(ReplyWriter reply, long id, Cursor cursor)
    {
        var count = Math.Min(cursor.Options.Count, cursor.Results.Count - cursor.Position);
        var isLast = cursor.Position + count == cursor.Results.Count;
        reply.Array(2);
        cursor.Results.Write(reply, cursor.Position, count);
        reply.Integer(isLast ? 0 : id);
        Remove(id);
        if (isLast)
            return;
        _open[id] = cursor with { Position = cursor.Position + count, ReadAt = time.GetTimestamp() };
        Bytes += cursor.Results.Bytes;
    }

    private void Remove(long id)
    {
        if (_open.Remove(id, out var cursor))
            Bytes -= cursor.Results.Bytes;
    }

    private sealed record Cursor(Results Results, CursorOptions Options, int Position, long ReadAt);
}
