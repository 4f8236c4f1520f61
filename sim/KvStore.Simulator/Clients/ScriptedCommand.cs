using System.Text;
using KvStore.Commands;
using KvStore.Commands.Execution;

namespace KvStore.Simulator.Clients;

/// <summary>
/// Has a script execute every sixteenth command. It must do and answer the same, so that histories and models need not
/// know.
/// </summary>
internal static class ScriptedCommand
{
    private const int Share = 16;

    /// <summary>What is sent for an operation.</summary>
    public static string[] Of(ClientOperation operation) =>
        operation.Id % Share == 0 && IsForScripts(operation.Command)
            ? ["EVAL", "return redis.pcall(unpack(ARGV))", "0", .. operation.Arguments]
            : operation.Arguments;

    /// <summary>As above, where a script has to be given the one key that it uses.</summary>
    public static string[] OfOneKey(ClientOperation operation) =>
        operation.Id % Share == 0 && HasOneKey(operation.Arguments)
            ? [
                "EVAL", "table.insert(ARGV, 2, KEYS[1]) return redis.pcall(unpack(ARGV))", "1",
                operation.Arguments[1], operation.Command, .. operation.Arguments[2..],
            ]
            : operation.Arguments;

    private static bool HasOneKey(string[] command) =>
        Find(command[0]) is { } spec && spec.Keys.Count(command.Length) == 1;

    // WAIT does not wait in a script.
    private static bool IsForScripts(string name) =>
        Find(name) is { Subcommands.Count: 0, Name: not ("wait" or "waitaof") } spec
        && (spec.Flags & (CommandFlags.NoScript | CommandFlags.Loading)) == CommandFlags.None;

    private static CommandSpec? Find(string name) => StoreCommands.Table.Find(Encoding.UTF8.GetBytes(name));
}
