using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>MGET, MSET and MSETNX.</summary>
internal static class MultipleKeyCommands
{
    // A local read of more keys runs in slices, between which other clients are served.
    private const int KeysPerStep = 256;

    public static void MultiGet(ref CommandContext context)
    {
        if (context.Count > KeysPerStep && context.MayRunInSlices && context.Client.ReadsAtLevelOne)
        {
            GetInSlices(ref context);
            return;
        }
        var meter = default(ReplyMeter);
        do
        {
            context.Reply.Array(context.Count - 1);
            Get(ref context, ref meter, 1, context.Count);
        }
        while (meter.Restart(context.Reply));
    }

    public static void MultiSet(ref CommandContext context)
    {
        if (!HasPairs(ref context))
            return;
        SetAll(ref context);
        context.Reply.Ok();
    }

    public static void MultiSetIfAbsent(ref CommandContext context)
    {
        if (!HasPairs(ref context))
            return;
        for (var i = 1; i < context.Count; i += 2)
        {
            if (context.Keyspace.TypeOf(context[i]) == KeyType.None)
                continue;
            context.Reply.Integer(0);
            return;
        }
        SetAll(ref context);
        context.Reply.Integer(1);
    }

    private static void GetInSlices(ref CommandContext context)
    {
        var earlier = context.Client.Continuation as SlicedReply;
        var mark = context.Reply.BeginDeferred();
        var first = earlier is null ? 1 : (int)earlier.Next;
        var next = first;
        var meter = earlier?.Meter ?? default;
        var slice = new TurnSlice(in context);
        while (next < context.Count)
        {
            var end = Math.Min(next + KeysPerStep, context.Count);
            Get(ref context, ref meter, next, end);
            next = end;
            if (next == context.Count && meter.Restart(context.Reply))
            {
                earlier?.Clear();
                (mark, first, next) = (context.Reply.BeginDeferred(), 1, 1);
            }
            if (next == context.Count || !slice.IsOver())
                continue;
            earlier ??= new SlicedReply();
            earlier.Meter = meter;
            earlier.Suspend(ref context, mark, next - first, slice.Taken, (ulong)next, context.Count - next);
            return;
        }
        earlier?.Complete(ref context, mark);
        context.Reply.EndDeferredArray(mark, context.Count - 1);
    }

    private static void Get(ref CommandContext context, ref ReplyMeter meter, int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            if (!context.Keyspace.TryGet(context[i], out var entry, out var type))
                context.Reply.Null();
            else if (meter.Add(context.Reply, ReplyMeter.SizeOf(context.Reply, entry.Length)))
                context.Reply.Bulk(entry);
            if (meter.IsSecondPass)
                continue;
            if (type == KeyType.None)
                context.Lookups.Misses++;
            else
                context.Lookups.Hits++;
        }
    }

    private static bool HasPairs(ref CommandContext context)
    {
        if (context.Count % 2 != 0)
            return true;
        context.Reply.Error(Errors.WrongArity(context.Spec));
        return false;
    }

    private static void SetAll(ref CommandContext context)
    {
        for (var i = 1; i < context.Count; i += 2)
            context.Keyspace.Set(context[i], context[i + 1]);
    }
}
