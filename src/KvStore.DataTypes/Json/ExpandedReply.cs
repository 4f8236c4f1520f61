using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Json;

/// <summary>Which values a reply has as RESP3 types instead of JSON text.</summary>
internal enum Expansion
{
    None,

    /// <summary><c>EXPAND1</c>: a match that is a number, a boolean or null.</summary>
    Scalars,

    /// <summary><c>EXPAND</c>.</summary>
    All,
}

/// <summary>The option <c>FORMAT</c> of JSON.GET and JSON.ARRPOP.</summary>
internal static class ExpandedReply
{
    public const string NeedsResp3 = "ERR FORMAT argument is not supported on RESP2";

    /// <summary>Reads the name of a format. The two commands have different names for their default.</summary>
    public static Expansion ExpansionAt(this ref CommandContext context, int index, ReadOnlySpan<byte> nameOfNone) =>
        context.Is(index, nameOfNone) ? Expansion.None
        : context.Is(index, "EXPAND1"u8) ? Expansion.Scalars
        : context.Is(index, "EXPAND"u8) ? Expansion.All
        : throw new JsonRefusedException("ERR wrong reply format");

    public static void Write(ReplyWriter reply, JsonItem item, Expansion expansion, JsonOutput output)
    {
        item.Budget.Spend();
        if (expansion == Expansion.None || (expansion == Expansion.Scalars && item.Kind >= JsonKind.String))
            reply.Bulk(output.TextOf(item).Span);
        else if (item.Kind == JsonKind.Null)
            reply.Null();
        else if (item.Kind == JsonKind.Boolean)
            reply.Boolean(item.Text.Span.SequenceEqual("true"u8));
        else if (item.Kind == JsonKind.Number)
            QueryCommands.WriteNumber(reply, item.Number);
        else if (item.Kind == JsonKind.String)
            reply.Bulk(item.Unquote());
        else if (item.Kind == JsonKind.Array)
            WriteArray(reply, item.Children, expansion, output);
        else
            WriteMap(reply, item.Children, output);
    }

    public static void WriteArray(ReplyWriter reply, List<JsonItem> items, Expansion expansion, JsonOutput output)
    {
        reply.Array(items.Count);
        foreach (var item in items)
            Write(reply, item, expansion, output);
    }

    private static void WriteMap(ReplyWriter reply, List<JsonItem> items, JsonOutput output)
    {
        reply.Map(items.Count);
        foreach (var item in items)
        {
            reply.Bulk(CompactJson.Unquote(item.Name.Span));
            Write(reply, item, Expansion.All, output);
        }
    }
}
