using KvStore.Commands.Execution;
using KvStore.Commands.Views.Modules;
using KvStore.Protocol.Resp;

namespace KvStore.Bloom;

/// <summary>The commands on Bloom filters, with RedisBloom's replies.</summary>
internal static class BloomCommands
{
    private const string NotFound = "ERR not found";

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
        var options = new BloomOptions();
        if (options.ReadReserve(in context) is { } error)
        {
            context.Reply.Error(error);
            return;
        }
        var filter = Open(in context);
        if (filter.Exists)
        {
            context.Reply.Error("ERR item exists"u8);
            return;
        }
        filter.Create(options);
        filter.Save();
        context.Reply.Ok();
    }

    public static void Add(ref CommandContext context) => AddFrom(in context, 2, new(), isArray: false);

    public static void MultiAdd(ref CommandContext context) => AddFrom(in context, 2, new(), isArray: true);

    public static void Insert(ref CommandContext context)
    {
        var options = new BloomOptions();
        if (options.ReadInsert(in context, out var first) is { } error)
            context.Reply.Error(error);
        else
            AddFrom(in context, first, options, isArray: true);
    }

    public static void Exists(ref CommandContext context)
    {
        // A key of another type has no items, and is no error.
        var filter = ModuleMembers.KindOf(context.Keyspace, context[1]) == BloomMembers.Kind
            ? Open(in context)
            : default;
        for (var i = 2; i < context.Count; i++)
            context.Reply.Boolean(filter.Contains(context[i]));
    }

    public static void MultiExists(ref CommandContext context)
    {
        context.Reply.Array(context.Count - 2);
        Exists(ref context);
    }

    public static void Cardinality(ref CommandContext context) =>
        context.Reply.Integer(Open(in context) is { Exists: true } filter ? filter.Header.Count : 0);

    public static void Info(ref CommandContext context)
    {
        var field = 0;
        while (context.Count == 3 && field < InfoFields.Length && !context.Is(2, InfoFields[field].Option))
            field++;
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (Open(in context) is not { Exists: true } filter)
            context.Reply.Error(NotFound);
        else if (field == InfoFields.Length)
            context.Reply.Error("Invalid information value"u8);
        else
            WriteInfo(context.Reply, filter.Header, field, context.Count == 3 ? 1 : InfoFields.Length);
    }

    private static BloomFilter Open(ref readonly CommandContext context, Span<byte> scratch = default) =>
        new(context.Keyspace, context[1], scratch);

    private static void AddFrom(ref readonly CommandContext context, int first, BloomOptions options, bool isArray)
    {
        var reply = context.Reply;
        var filter = Open(in context, stackalloc byte[BloomFilter.ScratchBytes]);
        if (!filter.Exists && options.MustExist)
        {
            reply.Error(NotFound);
            return;
        }
        if (!filter.Exists)
            filter.Create(options);
        var (mark, at) = (isArray ? reply.BeginDeferred() : 0, first);
        while (at < context.Count)
        {
            if (filter.Add(context[at++]) is not Addition.Full and var result)
            {
                reply.Boolean(result == Addition.Added);
            }
            else if (filter.Header.Expansion > 0)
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

    private static void WriteInfo(ReplyWriter reply, BloomHeader header, int first, int count)
    {
        ReadOnlySpan<long?> values =
        [
            header.Capacity, header.FullBytes(), header.Layers, header.Count,
            header.Expansion > 0 ? header.Expansion : null,
        ];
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
