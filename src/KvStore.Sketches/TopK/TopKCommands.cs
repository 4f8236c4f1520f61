using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.TopK;

/// <summary>The commands on top-k sketches, with Redis's replies.</summary>
internal static class TopKCommands
{
    private const int MaxIncrement = 100_000;

    private const string BadIncrement = "TopK: increment must be an integer greater or equal to 0"
        + "                            and smaller or equal to 100,000";

    public static void Reserve(ref CommandContext context)
    {
        if (ReadHeader(in context, out var header) is { } error)
        {
            context.Reply.Error(error);
            return;
        }
        if (!SketchRoom.Admits(header.Grid.Cells * sizeof(long), in context))
            return;
        Members(in context).Create(header);
        context.Reply.Ok();
    }

    public static void Add(ref CommandContext context) => AddEach(in context, hasIncrements: false);

    public static void IncreaseBy(ref CommandContext context)
    {
        if (context.Count % 2 == 1)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else
            AddEach(in context, hasIncrements: true);
    }

    public static void Query(ref CommandContext context)
    {
        if (Open(in context) is not { } sketch)
            return;
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Boolean(sketch.Heap.Contains(context[i]));
    }

    public static void Count(ref CommandContext context)
    {
        if (Open(in context) is not { } sketch)
            return;
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Integer(sketch.Count(context[i]));
    }

    public static void List(ref CommandContext context)
    {
        var (reply, hasCounts) = (context.Reply, context.Count == 3);
        if (context.Count > 3)
        {
            reply.Error(Errors.WrongArity(context.Spec));
        }
        else if (hasCounts && !Abbreviates(context[2], "WITHCOUNT"u8))
        {
            reply.Error("WITHCOUNT keyword expected"u8);
        }
        else if (Open(in context) is { Heap: var heap })
        {
            var entries = heap.Ranked().ToList();
            reply.Array(entries.Count * (hasCounts ? 2 : 1));
            foreach (var entry in entries)
            {
                reply.Bulk(heap.ItemOf(entry));
                if (hasCounts)
                    reply.Integer(entry.Count);
            }
        }
    }

    public static void Info(ref CommandContext context)
    {
        if (Open(in context) is not { Header: var header })
            return;
        var reply = context.Reply;
        reply.Map(4);
        reply.Simple("k"u8);
        reply.Integer(header.K);
        reply.Simple("width"u8);
        reply.Integer(header.Grid.Width);
        reply.Simple("depth"u8);
        reply.Integer(header.Grid.Depth);
        reply.Simple("decay"u8);
        reply.Double(header.Decay);
    }

    private static bool Abbreviates(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.Length <= word.Length && Ascii.EqualsIgnoreCase(text, word[..text.Length]);

    private static SketchMembers Members(ref readonly CommandContext context) =>
        new(context.Keyspace, context[1], TopKSketch.Kind);

    private static TopKSketch? Open(ref readonly CommandContext context)
    {
        var members = Members(in context);
        if (members.Header<TopKHeader>() is { } header)
            return new(members, header);
        context.Reply.Error("TopK: key does not exist"u8);
        return null;
    }

    private static string? ReadHeader(ref readonly CommandContext context, out TopKHeader header)
    {
        var (k, width, depth, decay, hasShape) = (0L, 8L, 7L, 0.9, context.Count == 6);
        var error = context.Count != 3 && !hasShape ? Errors.WrongArity(context.Spec)
            : !SketchMembers.IsFree<TopKHeader>(context.Keyspace, context[1], TopKSketch.Kind)
                ? "TopK: key already exists"
            : !TryParseSize(context[2], out k) ? "TopK: invalid k"
            : !hasShape ? null
            : !TryParseSize(context[3], out width) ? "TopK: invalid width"
            : !TryParseSize(context[4], out depth) ? "TopK: invalid depth"
            : DoubleText.TryParse(context[5], out decay) && decay is > 0 and <= 1 ? null
            : "TopK: invalid decay value. must be '<= 1' & '> 0'";
        header = new(k, new(width, depth), decay);
        return error ?? (header.IsValid ? null : "ERR Insufficient memory to create topk data structure");

        static bool TryParseSize(ReadOnlySpan<byte> text, out long size) =>
            AsciiInteger.TryParse(text, out size) && size is > 0 and <= uint.MaxValue;
    }

    // As in Redis, the items before a bad increment stay added.
    private static void AddEach(ref readonly CommandContext context, bool hasIncrements)
    {
        if (Open(in context) is not { } sketch)
            return;
        var (reply, replies, increment) = (context.Reply, 0, 1L);
        var mark = reply.BeginDeferred();
        for (var at = 2; at < context.Count; at += hasIncrements ? 2 : 1)
        {
            replies++;
            if (hasIncrements
                && !(AsciiInteger.TryParse(context[at + 1], out increment) && increment is >= 0 and <= MaxIncrement))
            {
                reply.Error(BadIncrement);
                break;
            }
            if (sketch.Add(context[at], (uint)increment, context.Keyspace) is { } expelled)
                reply.Bulk(expelled);
            else
                reply.Null();
        }
        reply.EndDeferredArray(mark, replies);
        sketch.Save();
    }
}
