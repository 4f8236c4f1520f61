using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Messages;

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
        // A node of 0.6.0 locks such a user out.
        if (rules.NamedLevel == NamedLevel.Default && !Capability.DefaultLevelRule.IsIn(protocol))
            return Needs($"the rule '{rules.LevelText}'", Capability.DefaultLevelRule.Since, protocol);
        foreach (var part in rules.Selectors.Prepend(rules))
        {
            // A node of 0.5.0 locks such a user out, drops such a selector, and ignores a first argument.
            if (part.Databases is not null && !Capability.DatabaseRules.IsIn(protocol))
                return Needs("a rule on databases", Capability.DatabaseRules.Since, protocol);
            if (part.FirstArguments is not null && !Capability.DatabaseRules.IsIn(protocol))
                return Needs("a rule on a first argument", Capability.DatabaseRules.Since, protocol);
            foreach (var rule in part.Commands)
            {
                if (table.FindFull(Encoding.Latin1.GetBytes(rule[1..])) is { } command
                    && command.SinceProtocol > protocol
                    && !AbsentCommands.Contains(command.Name))
                    return Needs($"the rule '{rule}'", command.SinceProtocol, protocol);
            }
        }
        return null;
    }

    private static string Needs(string what, byte needed, byte active) =>
        $"ERR {what} needs protocol {needed}, but the cluster uses {active}; "
        + "upgrade all nodes, and lift protocol-limit";
}
