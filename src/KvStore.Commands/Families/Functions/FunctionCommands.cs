using KvStore.Commands.Execution;

namespace KvStore.Commands.Families.Functions;

/// <summary>FUNCTION, where there are no libraries and none can be loaded.</summary>
internal static class FunctionCommands
{
    /// <summary>What Redis dumps of no libraries: nothing, the version of the format, and a checksum of that.</summary>
    private static ReadOnlySpan<byte> EmptyDump => [0x0A, 0x00, 0x5D, 0x9B, 0x5C, 0x40, 0x0F, 0x7F, 0xA2, 0xDA];

    public static void Delete(ref CommandContext context) => context.Reply.Error("ERR Library not found"u8);

    public static void Dump(ref CommandContext context) => context.Reply.Bulk(EmptyDump);

    public static void Flush(ref CommandContext context)
    {
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArguments(in context));
        else if (context.Count == 3 && !context.Is(2, "SYNC"u8) && !context.Is(2, "ASYNC"u8))
            context.Reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"u8);
        else
            context.Reply.Ok();
    }

    /// <summary><c>FUNCTION LIST [LIBRARYNAME pattern] [WITHCODE]</c>.</summary>
    public static void List(ref CommandContext context)
    {
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Is(i, "WITHCODE"u8))
                continue;
            if (!context.Is(i, "LIBRARYNAME"u8))
            {
                context.Reply.Error($"ERR Unknown argument {context.Text(i)}");
                return;
            }
            if (++i == context.Count)
            {
                context.Reply.Error("ERR library name argument was not given"u8);
                return;
            }
        }
        context.Reply.Array(0);
    }

    public static void Stats(ref CommandContext context)
    {
        var reply = context.Reply;
        reply.Map(2);
        reply.Bulk("running_script"u8);
        reply.Null();
        reply.Bulk("engines"u8);
        reply.Map(1);
        reply.Bulk("LUA"u8);
        reply.Map(2);
        reply.Field("libraries_count", 0);
        reply.Field("functions_count", 0);
    }
}
