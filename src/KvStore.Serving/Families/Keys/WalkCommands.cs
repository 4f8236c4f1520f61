using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Keys;

/// <summary>
/// KEYS, SCAN and RANDOMKEY, which may walk over all keys: in slices, between which other clients are served.
/// </summary>
internal static class WalkCommands
{
    // Between two looks at the clock: the longest keys and the worst pattern take a millisecond each.
    private const int KeysPerStep = 16;

    public static void Keys(ref CommandContext context)
    {
        if (!context.IsPattern(1))
            return;
        var mark = context.Reply.BeginDeferred();
        if (Walk(ref context, mark, context[1], type: null, cursor: 0, budget: long.MaxValue) is var (_, count))
            context.Reply.EndDeferredArray(mark, count);
    }

    public static void Scan(ref CommandContext context)
    {
        if (!ScanCursor.TryRead(ref context, 1, out var cursor))
            return;
        if (!ScanOptions.TryRead(ref context, 2, hasType: true, out var options))
            return;
        var (groups, self) = (context.Replica.Groups, context.Replica.Incarnation);
        var (order, range) = (new ScanOrder(groups, context.Session.Database), CursorTag.RangeOf(cursor));
        var isShared = !context.IsClusterClient && order.IsShared(range);
        var heir = isShared ? order.NextGroup(range) : null;
        var heirNode = heir is null ? null : groups.Nodes.FirstOrDefault(node => node.Group == heir);
        if (heir is not null && heirNode is null)
        {
            context.Reply.Error($"CLUSTERDOWN group {heir} has no node that serves");
            return;
        }
        var mark = context.Reply.BeginDeferred();
        cursor = CursorTag.Remove(order.Decode(cursor), self, start: (ulong)range);
        var covered = context.IsClusterClient ? groups.Owned : order.Region;
        var stops = isShared ? RangeSet.All.Without(RangeSet.Of(range)) : covered.Without(groups.Served).Ranges;
        var walked = Walk(
            ref context, mark, options.Pattern, options.Type, cursor, options.Count, stops, options.TypeName);
        if (walked is not var (next, count))
            return;
        next = next >= RangeSet.Ranges ? CursorTag.Add(next, self)
            : heirNode is not null ? CursorTag.Add((ulong)range, heirNode.Replica)
            : next;
        context.Reply.EndDeferredScan(mark, order.Encode(next), count);
    }

    /// <summary>Takes the first key after a random cursor. That is a long walk if nearly all have expired.</summary>
    public static void RandomKey(ref CommandContext context)
    {
        var earlier = context.Session.Continuation as SlicedReply;
        // From anywhere to the end, and once more from the beginning.
        var passes = earlier?.Left ?? (context.Keyspace.Count == 0 ? 0 : 2);
        var cursor = earlier?.Next ?? (passes == 0 ? 0 : context.Keyspace.NextRandom());
        var (found, slice) = (default(FirstKey), new TurnSlice(in context));
        while (passes > 0)
        {
            cursor = context.Keyspace.Scan(cursor, budget: 1, ref found);
            if (found.Key is not null)
            {
                context.Reply.Bulk(found.Key);
                return;
            }
            passes -= cursor == 0 ? 1 : 0;
            if (!slice.IsOver())
                continue;
            earlier ??= new SlicedReply();
            earlier.Suspend(ref context, context.Reply.BeginDeferred(), count: 0, slice.Taken, cursor, passes);
            return;
        }
        context.Reply.Null();
    }

    /// <summary>
    /// Walks on from where the command was suspended, or from <paramref name="cursor"/>. Returns where the walk ended
    /// and how many keys the reply has; null where the command is suspended. It ends early at a range in
    /// <paramref name="stops"/>, where another group must go on.
    /// </summary>
    private static (ulong Next, int Count)? Walk(
        ref CommandContext context,
        int mark,
        scoped ReadOnlySpan<byte> pattern,
        KeyType? type,
        ulong cursor,
        long budget,
        RangeSet stops = default,
        scoped ReadOnlySpan<byte> typeName = default)
    {
        var start = (cursor, budget);
        var earlier = context.Session.Continuation as SlicedReply;
        var keys = new KeyCollector(context.Reply, pattern, type, earlier?.Meter ?? default);
        if (earlier is not null)
            (cursor, budget) = (earlier.Next, earlier.Left);
        var slice = new TurnSlice(in context);
        while (true)
        {
            var before = keys.Visited;
            if (!stops.Contains(CursorTag.RangeOf(cursor)))
                cursor = context.Keyspace.Scan(cursor, (int)Math.Min(budget, KeysPerStep), ref keys, stops);
            keys.WriteThoseOfModule(context.Table.Types, context.Keyspace, typeName);
            // Where nothing is found, a step costs as if there were.
            budget -= Math.Max(keys.Visited - before, KeysPerStep);
            if (cursor == 0 || budget <= 0 || stops.Contains(CursorTag.RangeOf(cursor)))
            {
                if (!keys.Restart())
                    return (cursor, keys.Count + (earlier?.Complete(ref context, mark) ?? 0));
                earlier?.Clear();
                mark = context.Reply.BeginDeferred();
                (cursor, budget) = start;
            }
            if (!slice.IsOver())
                continue;
            earlier ??= new SlicedReply();
            earlier.Meter = keys.Meter;
            earlier.Suspend(ref context, mark, keys.Count, slice.Taken, cursor, budget);
            return null;
        }
    }

    private struct FirstKey : IKeyVisitor
    {
        public byte[]? Key { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, KeyType type) => Key ??= key.ToArray();
    }

    /// <summary>Writes the keys that match as they are visited.</summary>
    private ref struct KeyCollector(ReplyWriter reply, ReadOnlySpan<byte> pattern, KeyType? only, ReplyMeter meter)
        : IKeyVisitor
    {
        private readonly ReadOnlySpan<byte> _pattern = pattern;
        private readonly bool _takesAll = pattern is [(byte)'*'];
        private ReplyMeter _meter = meter;
        private List<byte[]>? _ofModules;

        public readonly ReplyMeter Meter => _meter;

        public int Visited { get; private set; }

        public int Count { get; private set; }

        public bool Restart()
        {
            if (!_meter.Restart(reply))
                return false;
            Count = 0;
            return true;
        }

        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            Visited++;
            if (only is not null && only != type.ForClients())
                return;
            if (!_takesAll && !GlobPattern.IsMatch(_pattern, key))
                return;
            // Finding the module may expire members, which a visitor must not do.
            if (only == KeyType.Module)
                (_ofModules ??= []).Add(key.ToArray());
            else
                Write(key);
        }

        public void WriteThoseOfModule(CollectionTypes types, IKeyspace keyspace, scoped ReadOnlySpan<byte> name)
        {
            for (var i = 0; i < _ofModules?.Count; i++)
            {
                if (Ascii.EqualsIgnoreCase(types.NameOf(keyspace, _ofModules[i]), name))
                    Write(_ofModules[i]);
            }
            _ofModules?.Clear();
        }

        private void Write(scoped ReadOnlySpan<byte> key)
        {
            _meter.Bulk(reply, key);
            Count++;
        }
    }
}
