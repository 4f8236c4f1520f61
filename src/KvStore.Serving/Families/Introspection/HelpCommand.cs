using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Introspection;

/// <summary><c>HELP [topic [subcommand]]</c>, for people whose client has no help of its own, such as nc.</summary>
internal static class HelpCommand
{
    private static readonly string[] Common =
        ["get", "put", "del", "exists", "incr", "expire", "ttl", "keys", "hset", "hgetall", "info", "quit"];

    public static void Help(ref CommandContext context)
    {
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        var lines = context.Count == 1 ? Overview(context.Names) : Topic(in context);
        if (lines.Count == 0)
        {
            context.Reply.Error("ERR unknown command or group; HELP lists the groups"u8);
            return;
        }
        context.Reply.Array(lines.Count);
        foreach (var line in lines)
            context.Reply.Simple(Encoding.UTF8.GetBytes(line));
    }

    private static List<string> Overview(CommandTable table) =>
    [
        "Common commands. Quote an argument that has spaces.",
        "  SET key value [EX seconds]",
        .. Common.Where(table.Names.ContainsKey).Select(name => "  " + Usage(table.Names[name])),
        "HELP command shows its syntax, and HELP group lists the commands of a group:",
        "  " + string.Join(' ', table.All.Select(static command => command.Group).Distinct(StringComparer.Ordinal)),
    ];

    // CLUSTER and PUBSUB are both a command and a group.
    private static List<string> Topic(ref readonly CommandContext context)
    {
        var command = context.Names.Find(context[1]);
        if (context.Count == 3)
            command = command?.FindSubcommand(context[2]);
        List<string> lines = [];
        if (command is not null)
        {
            lines.Add(Usage(command));
            if (command.Summary.Length > 0)
                lines.Add($"    {command.Summary}.");
            lines.AddRange(command.Subcommands.Where(static s => s.Summary.Length > 0).Select(Usage));
        }
        var group = context.Count == 2 ? context.Text(1) : null;
        lines.AddRange(context.Names.All
            .Where(other => other != command && other.Group.Equals(group, StringComparison.OrdinalIgnoreCase))
            .Select(Usage));
        return lines;
    }

    private static string Usage(CommandSpec command) =>
        $"{command.Name.ToUpperInvariant().Replace('|', ' ')} {command.Syntax}".TrimEnd();
}
