using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Hashes;

/// <summary>The commands on the deadlines of fields.</summary>
internal static class FieldExpiryTable
{
    private const string Fields = "FIELDS numfields field [field ...]";
    private const string Times = "EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds";

    public static CommandSpec[] Commands { get; } =
    [
        Setter("hexpire", FieldTime.Seconds, "seconds", "Set the time to live of hash fields in seconds")
            .With(values: ValueUse.Fields, keys: [KeyUse.Changes]),
        Setter(
            "hpexpire", FieldTime.Milliseconds, "milliseconds", "Set the time to live of hash fields in milliseconds")
            .With(values: ValueUse.Fields, keys: [KeyUse.Changes]),
        Setter("hexpireat", FieldTime.AtSecond, "unix-time-seconds", "Set the deadline of hash fields in seconds")
            .With(values: ValueUse.Fields, keys: [KeyUse.Changes]),
        Setter(
            "hpexpireat", FieldTime.AtMillisecond, "unix-time-milliseconds",
            "Set the deadline of hash fields in milliseconds")
            .With(values: ValueUse.Fields, keys: [KeyUse.Changes]),
        Getter("httl", FieldTime.Seconds, "Get the time to live of hash fields in seconds"),
        Getter("hpttl", FieldTime.Milliseconds, "Get the time to live of hash fields in milliseconds"),
        Getter("hexpiretime", FieldTime.AtSecond, "Get the deadline of hash fields in seconds"),
        Getter("hpexpiretime", FieldTime.AtMillisecond, "Get the deadline of hash fields in milliseconds"),
        Spec("hpersist", -5, Write, FieldExpiryCommands.Persist, Fields, "Remove the deadline of hash fields")
            .With(values: ValueUse.Fields, keys: [KeyUse.Changes]),
        Spec("hgetdel", -5, Write, FieldExpiryCommands.GetAndDelete, Fields, "Get and delete hash fields", "8.0.0")
            .With(values: ValueUse.Fields, keys: [KeyUse.Takes]),
        Spec(
            "hgetex", -5, Write, FieldExpiryCommands.GetAndExpire, $"[{Times} | PERSIST] {Fields}",
            "Get hash fields and change their deadline", "8.0.0")
            .With(values: ValueUse.Fields),
        Spec(
            "hsetex", -6, Write | DenyOom, FieldExpiryCommands.SetAndExpire,
            $"[FNX | FXX] [{Times} | KEEPTTL] FIELDS numfields field value [field value ...]",
            "Set hash fields and their deadline", "8.0.0")
            .With(keys: [KeyUse.Changes]),
    ];

    private static CommandSpec Setter(string name, FieldTime time, string argument, string summary) => Spec(
        name, -6, Write, (ref CommandContext context) => FieldExpiryCommands.Expire(ref context, time),
        $"{argument} [NX | XX | GT | LT] {Fields}", summary);

    private static CommandSpec Getter(string name, FieldTime time, string summary) => Spec(
        name, -5, ReadOnly, (ref CommandContext context) => FieldExpiryCommands.GetTimes(ref context, time),
        Fields, summary);

    private static CommandSpec Spec(
        string name, int arity, CommandFlags flags, CommandMethod method, string syntax, string summary,
        string since = "7.4.0") =>
        new(CommandGroup.Hashes, name, arity, flags | Fast, OneKey, method)
        {
            Syntax = "key " + syntax,
            Summary = summary,
            Since = since,
            Complexity = "O(M log N) for M fields of a hash of N.",
        };
}
