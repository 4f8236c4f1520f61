using System.Text;

namespace KvStore.Commands.Execution;

/// <summary>What every container of subcommands answers.</summary>
internal static class ContainerCommands
{
    /// <summary>The subcommands of the container, from the table.</summary>
    public static void Help(ref CommandContext context)
    {
        var containerName = context.Spec.Name[..context.Spec.Name.IndexOf('|', StringComparison.Ordinal)];
        var container = context.Table.All.Single(c => c.Name == containerName);
        var shown = container.Subcommands.Where(static s => s.Summary.Length > 0).ToList();
        context.Reply.Array(1 + (2 * shown.Count));
        context.Reply.Simple(Encoding.ASCII.GetBytes(
            $"{containerName.ToUpperInvariant()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
        foreach (var subcommand in shown)
        {
            var name = subcommand.Name[(containerName.Length + 1)..].ToUpperInvariant();
            context.Reply.Simple(Encoding.ASCII.GetBytes($"{name} {subcommand.Syntax}".TrimEnd()));
            context.Reply.Simple(Encoding.ASCII.GetBytes($"    {subcommand.Summary}."));
        }
    }

    /// <summary>The entry of the subcommand that lists the others.</summary>
    /// <param name="group">Where the documentation lists it.</param>
    /// <param name="container">The name of the container.</param>
    /// <param name="since">The version that brought it.</param>
    /// <param name="flags">What it is like.</param>
    public static CommandSpec HelpOf(
        CommandGroup group, string container, string since, CommandFlags flags = CommandFlags.Always) =>
        new(group, container + "|help", 2, flags, KeyPositions.NoKey, Help)
        {
            Summary = "Prints this help",
            Since = since,
        };

    /// <summary>Answers OK where there is nothing to do.</summary>
    public static void Ok(ref CommandContext context) => context.Reply.Ok();

    /// <summary>
    /// Executes a container without a subcommand that says so itself; the arity check answers before.
    /// </summary>
    public static void Container(ref CommandContext context) => context.Reply.Error(Errors.WrongArity(context.Spec));
}
