using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Search.Documents;
using KvStore.Search.Model;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Catalog;

/// <summary>
/// Scans a group's keys for one slice of time, and deletes those that an index contains. It never waits, so it can run
/// in a round. It carries the definition, which may not have reached this node, and replies with the next cursor.
/// <code>
/// part = ( "FT.DROPINDEX" | "FT.DROP" ) index definition cursor
/// </code>
/// </summary>
internal static class DropPart
{
    // Between two looks at the clock.
    private const int KeysPerStep = 4;

    public static RequestArguments Of(ref readonly CommandContext context, string definition, ulong cursor)
    {
        var part = new ArgumentList();
        part.Add(context[0]);
        part.Add(context[1]);
        part.Add(Encoding.Latin1.GetBytes(definition));
        part.Add(Encoding.Latin1.GetBytes($"{cursor}"));
        return part.Take(0, part.Count);
    }

    public static void Run(ref readonly CommandContext context)
    {
        if (context.Count != 4 || !CursorTag.TryParse(context[3], out var cursor)
            || CatalogEntry.Parse(Encoding.Latin1.GetString(context[2])).Schema is not { } schema)
            throw new SearchException("ERR a node cannot read the index's definition; upgrade it");
        IndexAccess.Require(in context, schema, writes: true);
        var (keyspace, replica, slice) = (context.Database(0), context.Replica, new TurnSlice(context.Time));
        var (covered, budget) = (new CoveredKeys(new(schema), []), new Budget());
        cursor = CursorTag.Remove(cursor, replica.Incarnation, start: (ulong)CursorTag.RangeOf(cursor));
        do
        {
            cursor = keyspace.Scan(cursor, KeysPerStep, ref covered);
            foreach (var key in covered.Keys)
            {
                if (covered.Reader.Includes(keyspace, Encoding.Latin1.GetString(key), budget))
                    keyspace.Delete(key);
            }
            covered.Keys.Clear();
        }
        while (cursor != 0 && !slice.IsOver() && !(context.Session.IsInRounds && replica.Quorum.Sequencer.IsFull));
        context.Reply.Integer(cursor == 0 ? 0 : (long)CursorTag.Add(cursor, replica.Incarnation));
    }

    private readonly record struct CoveredKeys(DocumentReader Reader, List<byte[]> Keys) : IKeyVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            if (Reader.Covers(key))
                Keys.Add(key.ToArray());
        }
    }
}
