using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.DataTypes.Json;

/// <summary>The commands on JSON documents.</summary>
internal static class JsonTable
{
    private static readonly CommandGroup Group = CommandGroup.Json;
    private const string AnyPath = "key [path]";
    private const string WithNumber = "key path number";
    private const CommandFlags Changes = Write | Ordered;
    private const CommandFlags Grows = Changes | DenyOom;

    public static CommandSpec[] Commands { get; } = [.. Reads(), .. Writes()];

    private static CommandSpec[] Reads() =>
    [
        Of("get", -2, ReadOnly | CountsKeys, GetCommands.Get,
            "key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT format] [path [path ...]]",
            "Get values as JSON text"),
        Of("mget", -3, ReadOnly, GetCommands.MultiGet,
            "key [key ...] path", "Get a path of several JSON documents", new(1, -2, 1))
            .With(routing: (Reach.EachKey, ResponsePolicy.ValuePerKey)),
        Of("type", -2, ReadOnly, QueryCommands.Type, AnyPath, "Get the types of JSON values"),
        Of("strlen", -2, ReadOnly, QueryCommands.StringLength, AnyPath, "Get the lengths of JSON strings in bytes"),
        Of("arrlen", -2, ReadOnly, QueryCommands.ArrayLength, AnyPath, "Get the lengths of JSON arrays"),
        Of("arrindex", -4, ReadOnly, QueryCommands.ArrayIndex,
            "key path value [start [stop]]", "Find a value in JSON arrays"),
        Of("objlen", -2, ReadOnly, QueryCommands.ObjectLength, AnyPath, "Count the names in JSON objects"),
        Of("objkeys", -2, ReadOnly, QueryCommands.ObjectKeys, AnyPath, "Get the names in JSON objects"),
        Of("resp", -2, ReadOnly, QueryCommands.Resp, AnyPath, "Get JSON values as nested replies"),
        new(Group, "json.debug", -2, Extension, KeyPositions.NoKey, ContainerCommands.Container)
        {
            Summary = "A container for JSON debugging commands",
            Subcommands =
            [
                Of("debug|memory", -3, ReadOnly, QueryCommands.Memory,
                    AnyPath, "Get the stored sizes of JSON values", new(2, 2, 1)),
                ContainerCommands.HelpOf(Group, "json.debug", "1.0.0", Always | Extension),
            ],
        },
    ];

    private static CommandSpec[] Writes() =>
    [
        Of("set", -4, Grows, PutCommands.Set,
            "key path value [NX | XX] [FPHA type]", "Set a JSON document or values in it")
            .With(values: ValueUse.ByPath),
        Of("mset", -4, Grows, PutCommands.MultiSet,
            "key path value [key path value ...]", "Set values in several JSON documents", new(1, -1, 3))
            .With(values: ValueUse.ByPath),
        Of("merge", -4, Grows, PutCommands.Merge, "key path value", "Apply a JSON Merge Patch"),
        Of("del", -2, Changes, PutCommands.Delete, AnyPath, "Delete JSON values")
            .With(values: ValueUse.ByPath),
        Of("forget", -2, Changes, PutCommands.Delete, AnyPath, "Delete JSON values, as JSON.DEL does")
            .With(values: ValueUse.ByPath),
        Of("clear", -2, Changes, PutCommands.Clear, AnyPath, "Empty JSON arrays and objects, and set numbers to 0"),
        Of("numincrby", 4, Changes, ScalarCommands.Increment, WithNumber, "Add to JSON numbers"),
        Of("nummultby", 4, Changes, ScalarCommands.Multiply, WithNumber, "Multiply JSON numbers"),
        Of("numpowby", 4, Changes, ScalarCommands.Raise, WithNumber, "Raise JSON numbers to a power"),
        Of("toggle", 3, Changes, ScalarCommands.Toggle, "key path", "Negate JSON booleans"),
        Of("strappend", -3, Grows, ScalarCommands.Append, "key [path] value", "Append to JSON strings"),
        Of("arrappend", -4, Grows, ArrayCommands.Append, "key path value [value ...]", "Append to JSON arrays"),
        Of("arrinsert", -5, Grows, ArrayCommands.Insert, "key path index value [value ...]", "Insert into JSON arrays"),
        Of("arrpop", -2, Changes, ArrayCommands.Pop,
            "key [FORMAT format] [path [index]]", "Take an element from JSON arrays"),
        Of("arrtrim", 5, Changes, ArrayCommands.Trim, "key path start stop", "Trim JSON arrays to a range"),
    ];

    private static CommandSpec Of(
        string name, int arity, CommandFlags flags, JsonMethod method, string syntax, string summary,
        KeyPositions? keys = null) =>
        new(Group, "json." + name, arity, flags | Extension, keys ?? KeyPositions.OneKey, Documents.Guard(method))
        {
            Syntax = syntax,
            Summary = summary,
            Complexity = "O(N) where N is the size of the document.",
        };
}
