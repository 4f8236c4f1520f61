using KvStore.Commands.Execution;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Transfers;

/// <summary>RENAME, RENAMENX and COPY. Peers hear of a renamed key as of a copy and a deletion.</summary>
internal static class CopyCommands
{
    public static void Rename(ref CommandContext context)
    {
        if (!HasSource(ref context))
            return;
        Rename(ref context, context[2]);
        context.Reply.Ok();
    }

    public static void RenameIfAbsent(ref CommandContext context)
    {
        if (!HasSource(ref context))
            return;
        var isAbsent = context.Keyspace.TypeOf(context[2]) == KeyType.None;
        if (isAbsent)
            Rename(ref context, context[2]);
        context.Reply.Integer(isAbsent ? 1 : 0);
    }

    /// <summary><c>COPY source destination [DB index] [REPLACE]</c>.</summary>
    public static void Copy(ref CommandContext context)
    {
        var database = context.Keyspace.Database;
        var replaces = false;
        for (var i = 3; i < context.Count; i++)
        {
            if (context.Is(i, "REPLACE"u8))
            {
                replaces = true;
            }
            else if (context.Is(i, "DB"u8) && i + 1 < context.Count)
            {
                if (!KeyspaceCommands.TryDatabase(ref context, ++i, out database))
                    return;
            }
            else
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        if (database == context.Keyspace.Database && context[1].SequenceEqual(context[2]))
        {
            context.Reply.Error(Errors.SameKey);
            return;
        }
        var target = context.Database(database);
        var copies = (replaces || target.TypeOf(context[2]) == KeyType.None)
            && context.Keyspace.CopyTo(context[1], target, context[2]);
        context.Reply.Integer(copies ? 1 : 0);
    }

    private static bool HasSource(ref CommandContext context)
    {
        if (context.Keyspace.TypeOf(context[1]) != KeyType.None)
            return true;
        context.Reply.Error("ERR no such key"u8);
        return false;
    }

    private static void Rename(ref CommandContext context, ReadOnlySpan<byte> name)
    {
        if (context[1].SequenceEqual(name))
            return;
        context.Keyspace.CopyTo(context[1], context.Keyspace, name);
        context.Keyspace.Delete(context[1]);
        if (context.Table.Types.ModuleOf(ModuleMembers.KindOf(context.Keyspace, name)) is TypeModule module)
            module.OnRenamed(context[1], name, in context);
    }
}
