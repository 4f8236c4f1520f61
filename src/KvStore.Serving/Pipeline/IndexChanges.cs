using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline;

/// <summary>Changes the replicated definitions of indexes and aliases for a command.</summary>
internal static partial class IndexChanges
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

    /// <summary>Whether a flush has the option with which tools replace only the keys.</summary>
    public static bool KeepsIndexes(ref readonly CommandContext context) =>
        context.Count > 1 && context.Is(1, "KEEPINDEXES"u8);

    /// <summary>Drops all indexes if the command is such a flush. Of its parts, that with the catalog does.</summary>
    public static void DropIfFlushed(ref readonly CommandContext context)
    {
        var groups = context.Replica.Groups;
        var catalog = groups.Map.Pins.PlaceOf(database: 0, []);
        if (!context.IsPart || groups.Owned.Without(FlushPart.SparedBy(in context)).Contains(catalog))
            DropAll(in context);
    }

    private static void DropAll(ref readonly CommandContext context)
    {
        var definitions = context.Replica.Definitions.Current;
        if (!definitions.HasIndexes || KeepsIndexes(in context))
            return;
        if (context.Spec.FlushesSelected ? context.Keyspace.Database == 0 : context.Spec.FlushesAll)
            Put(in context, [.. definitions.Indexes.Select(static index => (index.Name, ""))]);
    }
}
