using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Cluster;

/// <summary>
/// KVCLUSTER ON, on the node that it names: checks the inner command and runs it. A node with another name sends
/// the whole command here, with its user's rules.
/// </summary>
internal static class OnNodeCommand
{
    public static void On(ref CommandContext context)
    {
        var arguments = context.Arguments.From(3);
        var spec = context.Names.Find(ref arguments)?.Resolve(arguments);
        if (spec is null || !spec.Has(CommandTraits.OnAnyNode))
        {
            context.Reply.Error(
                "ERR KVCLUSTER ON runs only INFO, SLOWLOG, CONFLICTS, CLIENT LIST|KILL, KVCLUSTER LEADER|REMOVE"
                + ", KVHISTORY and KVDATA VERSION|REPAIR|REPLICAS|KEEP|FORGET|EXPORT");
        }
        else if (RefusalOf(spec, arguments, in context) is { } refusal)
        {
            context.Executor.RefuseNested(spec, refusal, context.Reply);
        }
        else if (spec.Has(CommandTraits.WaitsOnNode))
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
            ?? context.Authorization.ReadState(hasStarted: false).ClosedTo(spec);
    }
}
