using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>An <see cref="ISearch"/> that reads the groups' hits in pages for some queries.</summary>
internal interface IPagedQueries
{
    /// <summary>The gather of such a query; null if each group runs one part.</summary>
    Gather? GatherOf(ref readonly CommandContext context);
}
