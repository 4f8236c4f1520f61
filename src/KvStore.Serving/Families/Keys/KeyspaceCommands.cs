using KvStore.Commands.Execution;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Slices;

namespace KvStore.Serving.Families.Keys;

/// <summary>Commands on databases, and on all keys of one at once.</summary>
internal static class KeyspaceCommands
{
    /// <summary>With up to this many entries in all databases, a flush is one step of about ten milliseconds.</summary>
    public const int MaxEntriesFlushedAtOnce = 10_000;

    public static void DbSize(ref CommandContext context) => context.Reply.Integer(context.Keyspace.Count);

    public static void FlushAll(ref CommandContext context)
    {
        if (!TryMode(ref context))
            return;
        if (MustSpareKeys(in context))
        {
            DeleteKeys(ref context, database: null);
            return;
        }
        context.Keyspace.FlushAll();
        EndFlush(ref context);
    }

    public static void FlushDatabase(ref CommandContext context)
    {
        if (!TryMode(ref context))
            return;
        if (!MustSpareKeys(in context) && context.Replica.Writes.TryFlush(context.Keyspace.Database))
        {
            EndFlush(ref context);
            return;
        }
        context.Tracking.OnFlushing(context.Session);
        DeleteKeys(ref context, context.Keyspace.Database);
    }

    public static void Select(ref CommandContext context)
    {
        if (!TryIndex(ref context, 1, out var index))
            return;
        var refusal = context.IsNested
            ? context.Databases.RefusalOf(context.Session, index)
            : context.Databases.RefusalOfSelect(index);
        if (refusal is not null)
        {
            context.Reply.Error(refusal);
            return;
        }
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
        if (!TryIndex(ref context, argument, out index))
            return false;
        if (context.Databases.RefusalOf(context.Session, index) is not { } refusal)
            return true;
        context.Reply.Error(refusal);
        return false;
    }

    private static bool TryIndex(ref CommandContext context, int argument, out int index)
    {
        index = 0;
        if (!context.TryInteger(argument, out var value))
            return false;
        if (value is < int.MinValue or > int.MaxValue)
        {
            context.Reply.Error("ERR value is out of range, value must between -2147483648 and 2147483647"u8);
            return false;
        }
        index = (int)value;
        return true;
    }

    private static bool MustSpareKeys(ref readonly CommandContext context) =>
        IsMoving(context.Replica.Groups) || FlushPart.SparesKeys(in context);

    // The flush version would also cover the keys that are on their way to or from another group.
    private static bool IsMoving(Groups groups) =>
        groups.Map.Move is { } move && (move.From == groups.Name || move.To == groups.Name);

    private static bool IsLarge(ref readonly CommandContext context) =>
        context.Replica.Data.EntryCount > MaxEntriesFlushedAtOnce;

    private static void EndFlush(ref CommandContext context)
    {
        IndexChanges.DropIfFlushed(in context);
        context.Reply.Ok();
    }

    private static void DeleteKeys(ref CommandContext context, int? database)
    {
        var spared = FlushPart.SparedBy(in context);
        if (IsLarge(in context) && RemovalStart.MayBegin(in context))
        {
            RemovalStart.Flush(ref context, database, spared);
            IndexChanges.DropIfFlushed(in context);
            return;
        }
        context.Replica.Writes.BeginFlush(database).Complete(spared);
        EndFlush(ref context);
    }

    private static bool TryMode(ref CommandContext context)
    {
        if (context.Count == 1)
            return true;
        var isMode = context.Is(1, "SYNC"u8) || context.Is(1, "ASYNC"u8) || IndexChanges.KeepsIndexes(in context);
        if (isMode && (context.Count == 2 || FlushPart.SparesKeys(in context)))
            return true;
        context.Reply.Error(Errors.Syntax);
        return false;
    }
}
