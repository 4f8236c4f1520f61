using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Keys;

/// <summary>Commands about keys as such.</summary>
internal static class KeyCommands
{
    public static void Delete(ref CommandContext context)
    {
        var deleted = 0;
        for (var i = 1; i < context.Count; i++)
        {
            if (context.Keyspace.Delete(context[i]))
                deleted++;
        }
        context.Reply.Integer(deleted);
    }

    /// <summary>Counts the keys that exist, for EXISTS and TOUCH.</summary>
    public static void Exists(ref CommandContext context)
    {
        var found = 0;
        for (var i = 1; i < context.Count; i++)
        {
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                found++;
        }
        context.Counters.Hits += found;
        context.Counters.Misses += context.Count - 1 - found;
        context.Reply.Integer(found);
    }

    public static void Type(ref CommandContext context) =>
        context.Reply.Simple(context.Table.Types.NameOf(context.Keyspace, context[1]));

    public static void Touch(ref CommandContext context)
    {
        var data = context.Replica.Data;
        (var ignored, data.IgnoresUses) = (data.IgnoresUses, false);
        Exists(ref context);
        data.IgnoresUses = ignored;
    }
}
