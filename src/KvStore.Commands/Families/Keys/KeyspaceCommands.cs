using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.Commands.Families.Keys;

/// <summary>Commands on databases, and on all keys of one at once.</summary>
internal static class KeyspaceCommands
{
    public static void DbSize(ref CommandContext context) => context.Reply.Integer(context.Keyspace.Count);

    public static void RandomKey(ref CommandContext context)
    {
        if (context.Keyspace.Random() is { } key)
            context.Reply.Bulk(key);
        else
            context.Reply.Null();
    }

    public static void FlushAll(ref CommandContext context)
    {
        if (!TryMode(ref context))
            return;
        // The flush version would also cover the keys that are on their way to or from another group.
        var groups = context.Replica.Groups;
        if (groups.Map.Move is { } move && (move.From == groups.Name || move.To == groups.Name))
        {
            for (var database = 0; database < context.DatabaseCount; database++)
                context.Database(database).Flush();
        }
        else
        {
            context.Keyspace.FlushAll();
        }
        context.Reply.Ok();
    }

    public static void FlushDatabase(ref CommandContext context)
    {
        if (!TryMode(ref context))
            return;
        context.Keyspace.Flush();
        context.Reply.Ok();
    }

    public static void Select(ref CommandContext context)
    {
        if (!TryDatabase(ref context, 1, out var index))
            return;
        context.Select(index);
        context.Reply.Ok();
    }

    public static void Move(ref CommandContext context)
    {
        if (!TryDatabase(ref context, 2, out var index))
            return;
        if (index == context.Keyspace.Database)
        {
            context.Reply.Error(Errors.SameKey);
            return;
        }
        var target = context.Database(index);
        var moves = target.TypeOf(context[1]) == KeyType.None
            && context.Keyspace.CopyTo(context[1], target, context[1]);
        if (moves)
            context.Keyspace.Delete(context[1]);
        context.Reply.Integer(moves ? 1 : 0);
    }

    /// <summary>Reads an argument as the number of a database, or answers Redis's error and returns false.</summary>
    public static bool TryDatabase(ref CommandContext context, int argument, out int index)
    {
        index = 0;
        if (!context.TryInteger(argument, out var value))
            return false;
        if (value is < int.MinValue or > int.MaxValue)
        {
            context.Reply.Error("ERR value is out of range, value must between -2147483648 and 2147483647"u8);
            return false;
        }
        if (value < 0 || value >= context.DatabaseCount)
        {
            context.Reply.Error("ERR DB index is out of range"u8);
            return false;
        }
        index = (int)value;
        return true;
    }

    private static bool TryMode(ref CommandContext context)
    {
        if (context.Count == 1 || (context.Count == 2 && (context.Is(1, "SYNC"u8) || context.Is(1, "ASYNC"u8))))
            return true;
        context.Reply.Error(Errors.Syntax);
        return false;
    }
}
