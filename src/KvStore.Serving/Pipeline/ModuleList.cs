using KvStore.Commands.Execution;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>The built-in features that Redis has as modules. Some libraries use them only if they are listed.</summary>
internal static class ModuleList
{
    /// <summary>That of the modules of Redis 8.0.0.</summary>
    private const int Version = 80_000;

    /// <summary>For MODULE LIST and HELLO.</summary>
    public static void Write(ref CommandContext context)
    {
        var (names, reply) = (NamesIn(in context), context.Reply);
        reply.Array(names.Length);
        foreach (var name in names)
        {
            reply.Map(4);
            reply.Field("name", name);
            reply.Field("ver", Version);
            reply.Field("path", "");
            reply.Bulk("args"u8);
            reply.Array(0);
        }
    }

    public static void WriteInfo(ref readonly CommandContext context, InfoText info)
    {
        // The name repeats, which would break the programs that read all of INFO into a dictionary.
        if (context.Count != 2 || !context.Is(1, "modules"u8))
            return;
        foreach (var name in NamesIn(in context))
            info.Field("module", $"name={name},ver={Version},api=1,filters=0,usedby=[],using=[],options=[]");
    }

    private static string[] NamesIn(ref readonly CommandContext context) =>
        context.Search is null ? [] : ["search", "ReJSON", "bf", "timeseries"];
}
