using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Bloom;

/// <summary>The commands on Bloom filters of both kinds, with RedisBloom's replies.</summary>
internal static class BloomCommands
{
    public const string NotFound = "ERR not found";

    private static readonly (byte[] Option, byte[] Title)[] InfoFields =
    [
        ([.. "CAPACITY"u8], [.. "Capacity"u8]),
        ([.. "SIZE"u8], [.. "Size"u8]),
        ([.. "FILTERS"u8], [.. "Number of filters"u8]),
        ([.. "ITEMS"u8], [.. "Number of items inserted"u8]),
        ([.. "EXPANSION"u8], [.. "Expansion rate"u8]),
    ];

    public static void Reserve(ref CommandContext context)
    {
        var options = new BloomOptions(context.Defaults);
        if (options.ReadReserve(in context) is { } error)
        {
            context.Reply.Error(error);
            return;
        }
        var members = Open(in context, out var kind);
        if (members.TryGet([kind], out _))
        {
            context.Reply.Error("ERR item exists"u8);
            return;
        }
        if (!Fits(options, in context))
            return;
        members.Set([kind], kind == BloomMembers.Kind ? BloomHeader.Create(options) : RedisHeader.Create(options));
        context.Reply.Ok();
    }

    public static void Add(ref CommandContext context) => AddFrom(in context, 2, new(context.Defaults), isArray: false);

    public static void MultiAdd(ref CommandContext context) =>
        AddFrom(in context, 2, new(context.Defaults), isArray: true);

    public static void Insert(ref CommandContext context)
    {
        var options = new BloomOptions(context.Defaults);
        if (options.ReadInsert(in context, out var first) is { } error)
            context.Reply.Error(error);
        else
            AddFrom(in context, first, options, isArray: true);
    }

    public static void Exists(ref CommandContext context)
    {
        // A key of another type has no items, and is no error.
        var members = context.Keyspace.Collections(KeyType.Module).Open(context[1]);
        var kind = ModuleMembers.KindOf(context.Keyspace, context[1]);
        if (kind == RedisBloomModule.MemberKind)
            LookUp(in context, new RedisFilter(members, keyBytes: 0));
        else
            LookUp(in context, kind == BloomMembers.Kind ? new BloomFilter(members, keyBytes: 0) : default);
    }

    public static void MultiExists(ref CommandContext context)
    {
        context.Reply.Array(context.Count - 2);
        Exists(ref context);
    }

    public static void Cardinality(ref CommandContext context) =>
        context.Reply.Integer(Describe(in context)?.Count ?? 0);

    public static void Info(ref CommandContext context)
    {
        var field = 0;
        while (context.Count == 3 && field < InfoFields.Length && !context.Is(2, InfoFields[field].Option))
            field++;
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (Describe(in context) is not { } figures)
            context.Reply.Error(NotFound);
        else if (field == InfoFields.Length)
            context.Reply.Error("Invalid information value"u8);
        else
            WriteInfo(context.Reply, figures, field, context.Count == 3 ? 1 : InfoFields.Length);
    }

    public static void Debug(ref CommandContext context)
    {
        if (!Open(in context, out var kind).TryGet([kind], out var header))
        {
            context.Reply.Error(NotFound);
            return;
        }
        var layers = kind == BloomMembers.Kind
            ? new BloomHeader(header.Value).DescribeLayers()
            : new RedisHeader(header.Value).DescribeLayers();
        context.Reply.Array(1 + layers.Length);
        context.Reply.Bulk($"size:{layers.Sum(static layer => layer.Count)}");
        foreach (var (bytes, hashes, hashBits, capacity, count, rate) in layers)
        {
            context.Reply.Bulk($"bytes:{bytes} bits:{bytes * 8} hashes:{hashes} hashwidth:{hashBits} "
                + $"capacity:{capacity} size:{count} ratio:{rate.ToString("g6", CultureInfo.InvariantCulture)}");
        }
    }

    /// <summary>Opens the key. A missing one has the kind that a new filter gets.</summary>
    /// <exception cref="WrongTypeException">It is no Bloom filter.</exception>
    public static MemberWriter Open(ref readonly CommandContext context, out byte kind)
    {
        var members = context.Keyspace.Collections(KeyType.Module).Open(context[1]);
        kind = ModuleMembers.KindOf(members.Members());
        if (kind < BloomMembers.Kind)
            kind = context.Defaults.UsesRedisLayout ? RedisBloomModule.MemberKind : BloomMembers.Kind;
        return kind <= RedisBloomModule.MemberKind ? members : throw new WrongTypeException();
    }

    private static FilterFigures? Describe(ref readonly CommandContext context)
    {
        var members = Open(in context, out var kind);
        return !members.TryGet([kind], out _) ? null
            : kind == BloomMembers.Kind ? new BloomFilter(members, keyBytes: 0).Describe()
            : new RedisFilter(members, keyBytes: 0).Describe();
    }

    private static void LookUp<TFilter>(ref readonly CommandContext context, TFilter filter)
        where TFilter : IFilter, allows ref struct
    {
        for (var i = 2; i < context.Count; i++)
            context.Reply.Boolean(filter.Contains(context[i]));
    }

    private static bool Fits(BloomOptions options, ref readonly CommandContext context) =>
        SketchRoom.Admits(new BloomHeader(BloomHeader.Create(options)).FullBytes(), in context);

    private static void AddFrom(ref readonly CommandContext context, int first, BloomOptions options, bool isArray)
    {
        Span<byte> scratch = stackalloc byte[FilterMembers.ScratchBytes];
        var members = Open(in context, out var kind);
        if (kind == BloomMembers.Kind)
            AddTo(new BloomFilter(members, context[1].Length, scratch), in context, first, options, isArray);
        else
            AddTo(new RedisFilter(members, context[1].Length, scratch), in context, first, options, isArray);
    }

    private static void AddTo<TFilter>(
        TFilter filter, ref readonly CommandContext context, int first, BloomOptions options, bool isArray)
        where TFilter : IFilter, allows ref struct
    {
        var reply = context.Reply;
        if (!filter.Exists && options.MustExist)
        {
            reply.Error(NotFound);
            return;
        }
        if (!filter.Exists && !Fits(options, in context))
            return;
        if (!filter.Exists)
            filter.Create(options);
        var (mark, at) = (isArray ? reply.BeginDeferred() : 0, first);
        while (at < context.Count)
        {
            if (filter.Add(context[at++]) is var result && result is Addition.Added or Addition.Present)
            {
                reply.Boolean(result == Addition.Added);
            }
            else if (result == Addition.CannotGrow)
            {
                reply.Error("ERR problem inserting into filter"u8);
            }
            else
            {
                reply.Error("ERR non scaling filter is full"u8);
                break;
            }
        }
        if (isArray)
            reply.EndDeferredArray(mark, at - first);
        filter.Save();
    }

    private static void WriteInfo(ReplyWriter reply, FilterFigures figures, int first, int count)
    {
        ReadOnlySpan<long?> values =
            [figures.Capacity, figures.SizeBytes, figures.Layers, figures.Count, figures.Expansion];
        var hasTitles = count > 1 || reply.Format == ReplyFormat.Resp3;
        if (hasTitles)
            reply.Map(count);
        else
            reply.Array(count);
        for (var i = first; i < first + count; i++)
        {
            if (hasTitles)
                reply.Simple(InfoFields[i].Title);
            if (values[i] is { } value)
                reply.Integer(value);
            else
                reply.Null();
        }
    }
}
