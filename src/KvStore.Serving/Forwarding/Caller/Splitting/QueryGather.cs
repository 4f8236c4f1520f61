using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>A query of an index, of which each group has the part for its own keys.</summary>
internal sealed class QueryGather(CommandSpec spec, ISearch search, RequestArguments query) : DatabaseGather(spec)
{
    private readonly RequestArguments _part = search.PartOf(query);

    /// <inheritdoc/>
    public override void Join(ref CommandContext context) => search.Join(_part, [.. Replies], ref context);

    protected override RequestArguments PartOf(RequestArguments command) => _part;
}
