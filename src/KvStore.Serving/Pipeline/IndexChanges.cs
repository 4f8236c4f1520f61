using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline;

/// <summary>Changes the replicated definitions of indexes and aliases for a command.</summary>
internal static class IndexChanges
{
    /// <summary>
    /// Stores changes, and has the reply wait until the live nodes have them. Empty text deletes a name. Returns null,
    /// or an error line.
    /// </summary>
    public static string? Put(ref readonly CommandContext context, IReadOnlyList<(string Name, string Text)> changes)
    {
        var definitions = context.Replica.Definitions;
        var before = definitions.Current;
        if (definitions.PutIndexes(changes) is { } error)
            return error;
        // A round adds the changes of each request to its entry.
        if (!context.Replica.Scope.IsDrafting)
            context.Replica.Writes.Receipts.AddIndexChanges(before);
        var undo = new List<(string, string)>();
        foreach (var (name, _) in changes)
            undo.Add((name, before.FindIndex(name)));
        context.Running.OnRollback(() => definitions.PutIndexes(undo));
        SharedChanges.AwaitDefinitions(in context);
        return null;
    }

    /// <summary>Whether the command is a flush that has indexes to drop.</summary>
    public static bool DropsAll(ref readonly CommandContext context)
    {
        if (!context.Replica.Definitions.Current.HasIndexes)
            return false;
        if (KeepsIndexes(in context))
            return false;
        if (context.Spec.FlushesSelected)
            return context.Keyspace.Database == 0;
        return context.Spec.FlushesAll;
    }

    /// <summary>Whether a flush has the option with which tools replace only the keys.</summary>
    public static bool KeepsIndexes(ref readonly CommandContext context) =>
        context.Count == 2 && context.Is(1, "KEEPINDEXES"u8);

    /// <summary>
    /// Drops all indexes if the command, which has succeeded, is such a flush. The client's node does so, because only
    /// it learns that all groups have committed. In a transaction or script, the next command must see the change.
    /// A flush that is one entry of consensus includes the drop, since it may commit after its client has gone.
    /// </summary>
    public static void DropIfFlushed(ref readonly CommandContext context)
    {
        if (DropsAll(in context) && IsDroppedHere(in context) && !MayBeLate(in context))
            Put(in context, [.. context.Replica.Definitions.Current.Indexes.Select(static index => (index.Name, ""))]);
    }

    // The client of a repeated flush may have gone on with another connection, and have created indexes there.
    private static bool MayBeLate(ref readonly CommandContext context) =>
        context.Session.Numbering is { Replay: { } replay, Number: var number }
        && replay.Read(number, out _) is not null
        && !ReferenceEquals(replay.Definitions, context.Replica.Definitions.Current);

    private static bool IsDroppedHere(ref readonly CommandContext context)
    {
        if (context.IsNested || context.Session.Remote is null)
            return true;
        if (!context.Replica.Scope.IsDrafting)
            return false;
        return !context.IsPart || context.Replica.Groups.Map.Groups.Count == 1;
    }
}
