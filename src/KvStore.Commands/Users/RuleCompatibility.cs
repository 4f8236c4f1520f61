using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Users;

/// <summary>
/// Keeps rules out of the replicated users until every node knows them. A node of release 0.3.0 drops an unknown rule
/// when it changes that user, which lifts the restriction on all nodes.
/// </summary>
internal static class RuleCompatibility
{
    /// <summary>Why rules cannot be stored while a protocol version is active; null if they can.</summary>
    public static string? RefusalOf(UserRules rules, CommandTable table, byte protocol)
    {
        if (rules.Unreadable is not null)
            return "ERR the user has a rule that this build does not know; use a newer node, or begin with 'reset'";
        foreach (var rule in rules.Selectors.Prepend(rules).SelectMany(static part => part.Commands))
        {
            if (table.FindFull(Encoding.Latin1.GetBytes(rule[1..])) is { } command
                && command.SinceProtocol > protocol
                && !AbsentCommands.Contains(command.Name))
            {
                return $"ERR the rule '{rule}' needs protocol {command.SinceProtocol}, but the cluster uses "
                    + $"{protocol}; upgrade all nodes, and lift protocol-limit";
            }
        }
        return null;
    }
}
