using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Modules;
using KvStore.Protocol.Resp;

namespace KvStore.Sketches.Cuckoo;

/// <summary>The commands on cuckoo filters, with RedisBloom's replies.</summary>
internal static class CuckooCommands
{
    public const string NotFound = "ERR not found";
    public const string KeyExists = "ERR item exists";

    // What Redis counts in the size for the structures of a filter and of a layer.
    private const int FilterOverheadBytes = 40;
    private const int LayerOverheadBytes = 16;

    public static void Reserve(ref CommandContext context)
    {
        var options = new CuckooOptions(context.Defaults);
        if (options.ReadReserve(in context) is { } error)
        {
            context.Reply.Error(error);
            return;
        }
        var filter = Open(in context);
        if (filter.Header.Exists)
        {
            context.Reply.Error(KeyExists);
            return;
        }
        if (!SketchRoom.Admits(options.Header.FullBytes, in context))
            return;
        filter.Header = options.Header;
        filter.Save();
        context.Reply.Ok();
    }

    public static void Add(ref CommandContext context) => AddOne(in context, ifAbsent: false);

    public static void AddIfAbsent(ref CommandContext context) => AddOne(in context, ifAbsent: true);

    public static void Insert(ref CommandContext context) => AddMany(in context, ifAbsent: false);

    public static void InsertIfAbsent(ref CommandContext context) => AddMany(in context, ifAbsent: true);

    public static void Exists(ref CommandContext context)
    {
        var filter = OpenIfFilter(in context);
        for (var i = 2; i < context.Count; i++)
            context.Reply.Boolean(filter.Contains(Fingerprint.Of(context[i])));
    }

    public static void MultiExists(ref CommandContext context)
    {
        context.Reply.Array(context.Count - 2);
        Exists(ref context);
    }

    public static void Count(ref CommandContext context)
    {
        var filter = OpenIfFilter(in context);
        context.Reply.Integer(filter.Count(Fingerprint.Of(context[2])));
    }

    public static void Delete(ref CommandContext context)
    {
        var filter = OpenIfFilter(in context);
        if (!filter.Header.Exists)
        {
            context.Reply.Error("Not found"u8);
            return;
        }
        var wasFound = filter.Delete(Fingerprint.Of(context[2]));
        filter.Save();
        context.Reply.Boolean(wasFound);
    }

    public static void Compact(ref CommandContext context)
    {
        var filter = OpenIfFilter(in context);
        if (!filter.Header.Exists)
        {
            context.Reply.Error("Cuckoo filter was not found"u8);
            return;
        }
        filter.Compact(allLayers: true);
        filter.Save();
        context.Reply.Ok();
    }

    public static void Info(ref CommandContext context)
    {
        var (header, reply) = (Open(in context).Header, context.Reply);
        if (!header.Exists)
        {
            reply.Error(NotFound);
            return;
        }
        reply.Map(8);
        Field("Size"u8, FilterOverheadBytes + (LayerOverheadBytes * header.Layers) + header.FullBytes);
        Field("Number of buckets"u8, header.Buckets);
        Field("Number of filters"u8, header.Layers);
        Field("Number of items inserted"u8, (long)header.Count);
        Field("Number of items deleted"u8, (long)header.Deletions);
        Field("Bucket size"u8, header.BucketSize);
        Field("Expansion rate"u8, header.Expansion);
        Field("Max iterations"u8, header.MaxIterations);

        void Field(ReadOnlySpan<byte> title, long value)
        {
            reply.Simple(title);
            reply.Integer(value);
        }
    }

    public static void Debug(ref CommandContext context)
    {
        if (Open(in context).Header is not { Exists: true } header)
        {
            context.Reply.Error(NotFound);
            return;
        }
        context.Reply.Bulk(Encoding.ASCII.GetBytes(
            $"bktsize:{header.BucketSize} buckets:{header.Buckets} items:{header.Count} deletes:{header.Deletions} "
            + $"filters:{header.Layers} max_iterations:{header.MaxIterations} expansion:{header.Expansion}"));
    }

    public static CuckooBlocks Open(ref readonly CommandContext context) => new(context.Keyspace, context[1]);

    // For these commands a key of another type is like a missing one.
    private static CuckooBlocks OpenIfFilter(ref readonly CommandContext context) =>
        ModuleMembers.KindOf(context.Keyspace, context[1]) == CuckooMembers.Kind ? Open(in context) : default;

    private static void AddOne(ref readonly CommandContext context, bool ifAbsent)
    {
        var filter = Open(in context);
        if (Prepare(ref filter, new(context.Defaults), in context) is { } error)
        {
            context.Reply.Error(error);
        }
        else if (AddItem(ref filter, context[2], ifAbsent) is not Insertion.Full and var result)
        {
            filter.Save();
            context.Reply.Boolean(result == Insertion.Added);
        }
        else
        {
            context.Reply.Error(filter.Header.Expansion == 0 ? "Filter is full"u8 : "ERR Insufficient memory"u8);
        }
    }

    private static void AddMany(ref readonly CommandContext context, bool ifAbsent)
    {
        var (options, reply) = (new CuckooOptions(context.Defaults), context.Reply);
        var error = options.ReadInsert(in context, out var first);
        var filter = error is null ? Open(in context) : default;
        if ((error ?? Prepare(ref filter, options, in context)) is { } refusal)
        {
            reply.Error(refusal);
            return;
        }
        reply.Array(context.Count - first);
        for (var at = first; at < context.Count; at++)
        {
            var result = AddItem(ref filter, context[at], ifAbsent);
            if (!ifAbsent && reply.Format == ReplyFormat.Resp3)
                reply.Boolean(result == Insertion.Added);
            else
                reply.Integer(result == Insertion.Added ? 1 : result == Insertion.Present ? 0 : -1);
        }
        filter.Save();
    }

    // Creates a missing filter. Returns why the filter takes no items, or null.
    private static string? Prepare(
        ref CuckooBlocks filter, CuckooOptions options, scoped ref readonly CommandContext context)
    {
        if (filter.Header.Exists)
            return filter.Header.Layers < context.Defaults.CuckooMaxLayers ? null : "Maximum expansions reached";
        if (options.MustExist)
            return NotFound;
        filter.Header = options.Header;
        return SketchRoom.RefusalOf(options.Header.FullBytes, in context);
    }

    private static Insertion AddItem(ref CuckooBlocks filter, scoped ReadOnlySpan<byte> item, bool ifAbsent)
    {
        var print = Fingerprint.Of(item);
        return ifAbsent && filter.Contains(print) ? Insertion.Present : filter.Add(print);
    }
}
