using KvStore.Engine.Seam;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>Answers KVNODE from the actor engine. Used on the store's turn.</summary>
internal sealed class NodeDiagnostics(INodeRuntime runtime, IClusterAdministration cluster) : INodeDiagnostics
{
    public IReadOnlyList<DiagnosticRow> Actors(string start, int depth) =>
    [
        .. runtime.ListActors(start, depth).Select(static actor => new DiagnosticRow(
            ("system", actor.System),
            ("path", actor.Path),
            ("type", actor.Type),
            ("mailbox", actor.Mailbox),
            ("children", actor.Children))),
    ];

    public IReadOnlyList<DiagnosticRow>? Peers()
    {
        var names = cluster.Members
            .ToLookup(static m => m.Address.Split('@')[^1], static m => m.Name, StringComparer.Ordinal);
        return runtime.Peers?.Select(peer => new DiagnosticRow(
            ("name", names[peer.Address].FirstOrDefault("")),
            ("address", peer.Address),
            ("connections", peer.Connections),
            ("messages-in", peer.MessagesIn),
            ("messages-out", peer.MessagesOut),
            ("bytes-in", peer.BytesIn),
            ("bytes-out", peer.BytesOut),
            ("queued-bytes", peer.QueuedBytes),
            ("dropped", peer.Dropped),
            ("reconnects", peer.Reconnects))).ToList();
    }

    public (long Last, IReadOnlyList<DiagnosticRow> Lines)? LogSince(long number) =>
        runtime.Log?.Since(number) is var (last, lines)
            ? (last, lines.Select(static kept => Describe(kept.Number, kept.Line)).ToList())
            : null;

    private static DiagnosticRow Describe(long number, LogLine line) => new(
        ("number", number),
        ("at-ms", (line.Time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond),
        ("level", line.Level == LogLevel.WarningLevel ? "WARN" : line.Level.StringFor()),
        ("source", line.Source),
        ("message", line.Text));
}
