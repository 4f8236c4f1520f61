using System.Globalization;
using System.Numerics;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Users;

/// <summary>
/// The meaning of the rules about commands.
/// <code>
/// rule = ( "+" | "-" ) ( "@" category | command [ "|" subcommand ] )
///      | "+" command "|" first-argument       for a command that has no subcommands
/// </code>
/// </summary>
internal sealed class CommandRules(CommandTable table)
{
    private const string Unknown = "Unknown command or category name in ACL";

    /// <summary>Adds what follows from the rules about commands. The selectors have been through this.</summary>
    public UserRules Resolve(UserRules rules)
    {
        var allowed = new ulong[(table.WithSubcommands.Length + 63) / 64];
        var firsts = new List<(int Ordinal, string Argument)>();
        foreach (var rule in rules.Commands)
        {
            if (FindFirstArgument(rule) is { } first)
                firsts.Add(first);
            foreach (var command in CommandsOf(rule[1..]))
            {
                var bit = 1UL << (command.Ordinal & 63);
                ref var word = ref allowed[command.Ordinal >> 6];
                word = rule[0] == '+' ? word | bit : word & ~bit;
                if (firsts.Count > 0)
                    firsts.RemoveAll(earlier => earlier.Ordinal == command.Ordinal);
            }
        }
        var count = allowed.Sum(static word => BitOperations.PopCount(word));
        // The rules of a user who may do everything are not forwarded, and the callee may have that command.
        var deniesUnknown = rules.Commands.Any(rule => rule[0] == '-' && !IsKnown(rule[1..]));
        rules = rules with
        {
            Allowed = allowed,
            HasAllCommands = count == table.WithSubcommands.Length && !deniesUnknown,
            FirstArguments = firsts.Count == 0 ? null : firsts.ToLookup(static f => f.Ordinal, static f => f.Argument),
        };
        return rules with { Selectable = SelectableOf([rules, .. rules.Selectors]) };
    }

    /// <summary>Why a rule is invalid; null if it is valid.</summary>
    public string? Check(string rule)
    {
        if (IsKnown(rule[1..]))
            return null;
        if (rule[0] != '+' || rule[1..].Split('|') is not ([not ['@', ..], _] or [_, _, _]))
            return Unknown;
        var name = rule[1..rule.LastIndexOf('|')];
        var command = Find(name);
        if (command is { Subcommands.Count: > 0 } || (command is null && !AbsentCommands.Contains(name)))
            return Unknown;
        return name.Contains('|', StringComparison.Ordinal) ? "Allowing first-arg of a subcommand is not supported"
            : rule[^1] == '|' ? RuleBuilder.Syntax
            : null;
    }

    /// <summary>The command and the argument of a rule such as <c>+select|0</c>; null for any other.</summary>
    public (int Ordinal, string Argument)? FindFirstArgument(string rule) =>
        rule[0] == '+' && rule[1..].Split('|') is [var name, { Length: > 0 } argument]
        && Find(name) is { Subcommands.Count: 0 } command
            ? (command.Ordinal, argument)
            : null;

    /// <summary>True for an unknown category, or an argument of a known command, as in <c>select|1</c>.</summary>
    public bool MayCoverKnownCommands(string name) => name is ['@', ..]
        || (name.LastIndexOf('|') is > 0 and var bar && CommandsOf(name[..bar]).ToList() is [_]);

    private HashSet<int>? SelectableOf(UserRules[] parts)
    {
        if (Find("select") is not { Ordinal: var select } || Array.Exists(parts, part => part.Allows(select)))
            return null;
        var arguments = parts.SelectMany(part => part.FirstArguments?[select] ?? []).ToList();
        return arguments.Count == 0 ? null : [0, .. arguments.Select(NumberOf)];

        static int NumberOf(string text) =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    // Redis has categories of which no command is here.
    private bool IsKnown(string name) =>
        (name is ['@', ..] && AclCategories.All.Contains(name[1..], StringComparer.Ordinal))
        || CommandsOf(name).Any()
        || AbsentCommands.Contains(name);

    private CommandSpec? Find(string name) => table.FindFull(Encoding.Latin1.GetBytes(name));

    private IEnumerable<CommandSpec> CommandsOf(string name)
    {
        if (name == "@all")
            return table.WithSubcommands;
        if (name.StartsWith('@'))
        {
            return AclCategories.All.Contains(name[1..], StringComparer.Ordinal)
                ? table.WithSubcommands.Where(c => AclCategories.Contains(name[1..], c))
                : [];
        }
        return Find(name) is { } command ? command.Subcommands.Prepend(command) : [];
    }
}
