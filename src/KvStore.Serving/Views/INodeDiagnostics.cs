namespace KvStore.Serving.Views;

/// <summary>One actor, peer or log line.</summary>
/// <param name="Fields">The names with their values, which are strings or integers.</param>
public sealed record DiagnosticRow(params IReadOnlyList<(string Name, object Value)> Fields);

/// <summary>The actors, peers and log of a node, for <c>KVNODE</c>. Called on the store's turn only.</summary>
public interface INodeDiagnostics
{
    /// <summary>That many levels of actors, from a path or, if that is empty, from the top.</summary>
    IReadOnlyList<DiagnosticRow> Actors(string start, int depth);

    /// <summary>The traffic with each peer; null where the transport does not count it.</summary>
    IReadOnlyList<DiagnosticRow>? Peers();

    /// <summary>The last line's number, and the kept lines after a number; null where none are kept.</summary>
    (long Last, IReadOnlyList<DiagnosticRow> Lines)? LogSince(long number);
}
