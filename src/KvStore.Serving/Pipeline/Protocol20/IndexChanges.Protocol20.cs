using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline;

/// <content>A node of protocol 20 that runs a flush leaves the drop of the indexes to its caller.</content>
internal static partial class IndexChanges
{
    public static void DropAfterRemoteFlush(ref readonly CommandContext context)
    {
        if (!context.Replica.Leadership.UsesTerms)
            DropAll(in context);
    }
}
