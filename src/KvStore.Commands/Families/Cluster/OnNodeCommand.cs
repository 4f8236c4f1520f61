using System.Collections.Frozen;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Cluster;

/// <summary>
/// KVCLUSTER ON, on the node that it names: checks the inner command and runs it. A node with another name sends
/// the whole command here, with its user's rules.
/// </summary>
internal static class OnNodeCommand
{
    // Each is about one node, and leaves no state in its connection. Only KVHISTORY waits.
    private static readonly FrozenSet<string> Allowed = new[]
    {
        "client|kill", "client|list", "conflicts", "info", "kvcluster|leader", "kvdata|export", "kvdata|forget",
        "kvdata|keep", "kvdata|repair", "kvdata|replicas", "kvdata|version", "slowlog|get", "slowlog|help",
        "slowlog|len", "slowlog|reset", "commandlog|get", "commandlog|help", "commandlog|len", "commandlog|reset",
        "kvcluster|remove", "kvhistory|files", "kvhistory|read", "kvhistory|purge",
    }.ToFrozenSet(StringComparer.Ordinal);

    public static void On(ref CommandContext context)
    {
        var arguments = context.Arguments.From(3);
        var spec = context.Names.Find(ref arguments);
        if (spec is { Subcommands.Count: > 0 } && arguments.Count > 1)
            spec = spec.FindSubcommand(arguments[1]);
        if (spec is null || !Allowed.Contains(spec.Name))
        {
            context.Reply.Error(
                "ERR KVCLUSTER ON runs only INFO, SLOWLOG, CONFLICTS, CLIENT LIST|KILL, KVCLUSTER LEADER|REMOVE"
                + ", KVHISTORY and KVDATA VERSION|REPAIR|REPLICAS|KEEP|FORGET|EXPORT");
        }
        else if (RefusalOf(spec, arguments, in context) is { } refusal)
        {
            context.Executor.RefuseNested(spec, refusal, context.Reply);
        }
        else if (spec.Name.StartsWith("kvhistory|", StringComparison.Ordinal))
        {
            // A nested command cannot wait.
            var inner = context with { Spec = spec };
            inner.Point(arguments);
            spec.Method(ref inner);
            context.IsSuspended = inner.IsSuspended;
        }
        else
        {
            context.Executor.CallNested(spec, arguments, context.Reply, context.Session);
        }
    }

    private static string? RefusalOf(CommandSpec spec, RequestArguments arguments, ref readonly CommandContext context)
    {
        if (!spec.Accepts(arguments.Count))
            return Errors.WrongArity(spec);
        return context.Users.RefusalOf(spec, arguments, context.Session, CommandOrigin.Connection)
            ?? context.Admission.ReadState(hasStarted: false).ClosedTo(spec);
    }
}
