using KvStore.Commands.Remote;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Node.Clients;
using KvStore.Node.Observation;
using KvStore.Node.PubSub;
using KvStore.Node.Shards;

namespace KvStore.Node.Services;

/// <summary>Reports which clients flow control holds now, and why. Used on the store's turn.</summary>
internal sealed class SlowedClients(ClientRegistry clients, Shard shard, LinkDriver links)
{
    /// <summary>Enough to recognize an application. CLIENT LIST has them all.</summary>
    private const int MaxNamed = 3;

    /// <summary>A client may choose a name of any length.</summary>
    private const int MaxNameLength = 40;

    public RemoteExecution? Remote { get; set; }

    private IEnumerable<ClientSession> ShortOfMemory =>
        clients.WaitingForMemory > 0 ? clients.Sessions.Where(static s => s.SlowedBy == SlowReason.Memory) : [];

    private IEnumerable<ClientSession> Writers => SessionsOf(shard.Gate.Writers).Concat(Remote?.HeldWriters ?? []);

    /// <summary>One figure for each reason. The queues also have the forwarded commands of other nodes.</summary>
    public SlowedFigure[] Report() =>
    [
        Figure(SlowReason.Memory, ShortOfMemory, []),
        Figure(SlowReason.Writes, Writers, shard.Replica.Window.Awaited),
        Figure(SlowReason.Messages, SessionsOf(shard.Gate.Publishers), links.AwaitedNodes),
    ];

    public void AppendInfo(InfoText info)
    {
        var figures = Report();
        info.Field("clients_slowed", figures.Sum(static figure => figure.Count));
        foreach (var (reason, count, first, awaits) in figures.Where(static figure => figure.Count > 0))
        {
            info.Field(
                $"slowed_by_{reason}",
                $"clients={count},awaits={string.Join(' ', awaits)},first={string.Join(' ', first)}");
        }
    }

    private static IEnumerable<ClientSession> SessionsOf(WriterQueue queue) =>
        queue.Batches.Select(static batch => batch.Session);

    private static SlowedFigure Figure(SlowReason reason, IEnumerable<ClientSession> all, IEnumerable<string> awaits)
    {
        var slowed = all.ToList();
        return new(
            reason.ToString().ToLowerInvariant(),
            slowed.Count,
            [.. slowed.OrderBy(static session => session.Id).Take(MaxNamed).Select(Describe)],
            [.. awaits]);
    }

    // A name may contain the separators of INFO.
    private static string Describe(ClientSession session) => session.Name is { Length: > 0 } name
        ? $"{Uri.EscapeDataString(name.AsSpan(0, Math.Min(name.Length, MaxNameLength)))}@{session.Address}"
        : session.Address;
}
