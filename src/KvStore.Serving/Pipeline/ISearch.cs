using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>The indexes of a node; see SearchService. Used on the store's turn.</summary>
public interface ISearch
{
    /// <summary>The totals of all indexes.</summary>
    SearchFigures Figures { get; }

    /// <summary>True while an index has yet to read keys that existed before it, or to link their vectors.</summary>
    bool IsBuilding { get; }

    /// <summary>Runs an FT command. A query that another node has split replies in the form that it joins.</summary>
    void Execute(ref CommandContext context);

    /// <summary>The command that each group runs for a <see cref="CommandFlags.Query"/>.</summary>
    RequestArguments PartOf(RequestArguments query);

    /// <summary>Answers a query from the groups' replies to its part. Call it again if it suspends.</summary>
    void Join(RequestArguments part, IReadOnlyList<ReadOnlyMemory<byte>> replies, ref CommandContext context);
}
