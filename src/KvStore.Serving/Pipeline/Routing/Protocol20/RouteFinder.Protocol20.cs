using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Routing;

/// <content>Tells which calls may run twice.</content>
internal sealed partial class RouteFinder
{
    /// <inheritdoc cref="Route.MayRepeat"/>
    public bool MayRepeat(string group, CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        !_replica.Leadership.UsesTerms && Route.MayRepeat(new Facts(this, group, spec, arguments, session));
}
