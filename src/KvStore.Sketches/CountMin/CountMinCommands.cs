using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.CountMin;

/// <summary>The commands on count-min sketches, with Redis's replies.</summary>
internal static class CountMinCommands
{
    private const int FirstSource = 3;

    public static void InitByDimensions(ref CommandContext context)
    {
        if (!IsFree(in context))
            return;
        if (!AsciiInteger.TryParse(context[2], out var width) || width < 1)
            context.Reply.Error("CMS: invalid width"u8);
        else if (!AsciiInteger.TryParse(context[3], out var depth) || depth < 1)
            context.Reply.Error("CMS: invalid depth"u8);
        else
            Create(in context, new(width, depth));
    }

    public static void InitByProbability(ref CommandContext context)
    {
        if (!IsFree(in context))
            return;
        if (!DoubleText.TryParse(context[2], out var error) || error is <= 0 or >= 1)
            context.Reply.Error("CMS: invalid overestimation value"u8);
        else if (!DoubleText.TryParse(context[3], out var chance) || chance is <= 0 or >= 1)
            context.Reply.Error("CMS: invalid prob value"u8);
        else
            Create(in context, new((long)Math.Ceiling(2 / error), DepthFor((float)chance)));

        // In single precision, as in Redis: sketches can only be merged with imported ones of the same depth.
        static long DepthFor(float chance) => (long)MathF.Ceiling(MathF.Log10(chance) / MathF.Log10(0.5f));
    }

    public static void IncreaseBy(ref CommandContext context)
    {
        var reply = context.Reply;
        if (context.Count % 2 == 1)
        {
            reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        if (Open(in context, 1) is not { } sketch)
            return;
        var increments = new long[(context.Count - 2) / 2];
        for (var i = 0; i < increments.Length; i++)
        {
            var isNumber = AsciiInteger.TryParse(context[3 + (2 * i)], out increments[i]);
            if (isNumber && increments[i] >= 0)
                continue;
            reply.Error(isNumber ? "CMS: Number cannot be negative" : "CMS: Cannot parse number");
            return;
        }
        reply.Array(increments.Length);
        for (var i = 0; i < increments.Length; i++)
        {
            if (sketch.Increase(context[2 + (2 * i)], increments[i]) is < uint.MaxValue and var count)
                reply.Integer(count);
            else
                reply.Error("CMS: INCRBY overflow"u8);
        }
        sketch.Save();
    }

    public static void Query(ref CommandContext context)
    {
        if (Open(in context, 1) is not { } sketch)
            return;
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Integer(sketch.Query(context[i]));
    }

    public static void Merge(ref CommandContext context)
    {
        List<(CountMinSketch, long)> sources = [];
        if (Open(in context, 1) is not { } target || !TryReadSources(in context, target.Grid, sources))
            return;
        if (!target.TryMerge(sources))
        {
            context.Reply.Error("CMS: MERGE overflow"u8);
            return;
        }
        target.Save();
        context.Reply.Ok();
    }

    public static void Info(ref CommandContext context)
    {
        if (Open(in context, 1) is not { } sketch)
            return;
        var reply = context.Reply;
        reply.Map(3);
        reply.Simple("width"u8);
        reply.Integer(sketch.Grid.Width);
        reply.Simple("depth"u8);
        reply.Integer(sketch.Grid.Depth);
        reply.Simple("count"u8);
        reply.Integer(sketch.Count);
    }

    private static SketchMembers MembersAt(ref readonly CommandContext context, int at) =>
        new(context.Keyspace, context[at], CountMinSketch.Kind);

    private static CountMinSketch? Open(ref readonly CommandContext context, int at)
    {
        var members = MembersAt(in context, at);
        if (members.Header<CountMinHeader>() is { } header)
            return new(members, header);
        context.Reply.Error("CMS: key does not exist"u8);
        return null;
    }

    private static bool IsFree(ref readonly CommandContext context) =>
        SketchMembers.IsFree<CountMinHeader>(context.Keyspace, context[1], CountMinSketch.Kind)
        || context.Refuse("CMS: key already exists"u8);

    private static void Create(ref readonly CommandContext context, Grid grid)
    {
        if (!grid.IsValid)
        {
            context.Reply.Error(grid.Depth < 1 || grid.Width >= long.MaxValue / grid.Depth
                ? "CMS: invalid init arguments"
                : "CMS: Insufficient memory to create the key");
            return;
        }
        if (!SketchRoom.Admits(grid.Cells * sizeof(uint), in context))
            return;
        MembersAt(in context, 1).Create(new CountMinHeader(grid, Count: 0));
        context.Reply.Ok();
    }

    private static bool TryReadSources(
        ref readonly CommandContext context, Grid grid, List<(CountMinSketch, long)> sources)
    {
        if (!AsciiInteger.TryParse(context[2], out var count))
            return context.Refuse("CMS: invalid numkeys"u8);
        if (count <= 0)
            return context.Refuse("CMS: Number of keys must be positive"u8);
        var end = FirstSource;
        while (end < context.Count && !context.Is(end, "WEIGHTS"u8))
            end++;
        var hasWeights = end < context.Count;
        if (end - FirstSource != count || (hasWeights && context.Count - end - 1 != count))
            return context.Refuse(hasWeights ? "CMS: wrong number of keys/weights" : "CMS: wrong number of keys");
        for (var i = 0; i < count; i++)
        {
            var weight = 1L;
            if (hasWeights && !AsciiInteger.TryParse(context[end + 1 + i], out weight))
                return context.Refuse("CMS: invalid weight value"u8);
            if (Open(in context, FirstSource + i) is not { } source)
                return false;
            if (source.Grid != grid)
                return context.Refuse("CMS: width/depth is not equal"u8);
            sources.Add((source, weight));
        }
        return true;
    }
}
