using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Members;

/// <summary>SREM and ZREM.</summary>
internal static class MemberRemoval
{
    public static void Run(ref CommandContext context, KeyType type)
    {
        var sets = context.Keyspace.Collections(type);
        var removed = 0;
        for (var i = 2; i < context.Count; i++)
        {
            if (!sets.Delete(context[1], context[i]))
                continue;
            removed++;
            // The last member may uncover a value of another type.
            if (i + 1 < context.Count && context.Keyspace.TypeOf(context[1]) != type)
                break;
        }
        context.Reply.Integer(removed);
    }
}
