using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Serving.Families.Search;

/// <summary>The commands on indexes, which <see cref="ISearch"/> runs.</summary>
internal static class SearchTable
{
    private static readonly CommandGroup Group = CommandGroup.Search;
    private const string OneDefinition = "O(N) where N is the size of the definition";
    private const string Matches = "O(N) where N is the number of matching documents";

    private const CommandFlags Changes = Write | NoScript;

    public static CommandSpec[] Commands { get; } =
    [
        Of("create", -2, Changes | DenyOom,
            "index [ON <HASH | JSON>] [option [option ...]] SCHEMA field [field ...]",
            "Create an index on all nodes"),
        Of("alter", -2, Changes | DenyOom, "index SCHEMA ADD field [field ...]", "Add fields to an index"),
        Of("dropindex", -2, Changes, "index [DD]", "Delete an index, and with DD its documents")
            .With(values: ValueUse.Unnamed),
        Of("drop", -2, Changes, "index [KEEPDOCS]", "Delete an index and its documents")
            .With(values: ValueUse.Unnamed),
        Of("aliasadd", 3, Changes, "alias index", "Give an index another name"),
        Of("aliasupdate", 3, Changes, "alias index", "Point an alias at an index"),
        Of("aliasdel", 2, Changes, "alias", "Delete an alias"),
        Of("_list", 1, ReadOnly, "", "List the indexes", "O(N) where N is the number of indexes"),
        Of("info", 2, ReadOnly | Query, "index", "Get the schema, size and progress of an index", Matches),
        Of("tagvals", 3, ReadOnly | Query, "index field", "List the values of a tag field", Matches)
            .With(values: ValueUse.Unnamed),
        Of("search", -3, ReadOnly | Query, "index query [option [option ...]]", "Find documents", Matches)
            .With(values: ValueUse.Unnamed),
        Of("aggregate", -3, ReadOnly | Query, "index query [step [step ...]]",
            "Group and transform documents", Matches)
            .With(values: ValueUse.Unnamed),
        new(Group, "ft.cursor", -2, Extension, KeyPositions.NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands on the cursors of FT.AGGREGATE",
            Subcommands =
            [
                Of("cursor|read", -4, ReadOnly | OwnReplica, "index cursor [COUNT count]", "Get a cursor's next rows",
                    "O(N) where N is the number of rows")
                    .With(values: ValueUse.Unnamed),
                Of("cursor|del", 4, ReadOnly | OwnReplica, "index cursor", "Delete a cursor", "O(1)"),
            ],
        },
    ];

    private static CommandSpec Of(
        string name, int arity, CommandFlags flags, string syntax, string summary, string cost = OneDefinition) =>
        new(Group, "ft." + name, arity, flags | Extension, KeyPositions.NoKey, Execute)
        {
            Syntax = syntax,
            Summary = summary,
            Complexity = cost,
            Reach = flags.HasFlag(Query) || flags.HasFlag(OwnReplica) ? Reach.None : Reach.Catalog,
            // Some libraries send an empty argument in place of the option.
            KindOfCall = name switch
            {
                "dropindex" => static call => KindOfDrop(call, call.Count == 2 || (call.Count == 3 && call[2].IsEmpty)),
                "drop" => static call => KindOfDrop(call, call.Count == 3 && call.Has(2, "KEEPDOCS"u8)),
                _ => null,
            },
            Since = "0.4.0",
        };

    // The client's node deletes the documents in parts, which have one argument more than a client may send.
    private static CallKind KindOfDrop(RequestArguments arguments, bool keepsDocuments)
    {
        if (keepsDocuments)
            return CallKind.CatalogChange;
        return arguments.Count == 4 ? CallKind.ReadModifyWrite : CallKind.Local;
    }

    private static void Execute(ref CommandContext context)
    {
        if (context.Search is { } search)
            search.Value.Execute(ref context);
        else
            context.Reply.Error("ERR this store has no search"u8);
    }
}
