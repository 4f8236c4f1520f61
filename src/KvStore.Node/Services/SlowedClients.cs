using KvStore.Core.Flow;
using KvStore.Node.Clients;
using KvStore.Node.Observation;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>Reports which clients wait now, and why. Used on the store's turn.</summary>
internal sealed class SlowedClients(ClientRegistry clients, ReadyQueue ready)
{
    /// <summary>Enough to recognize an application. CLIENT LIST has them all.</summary>
    private const int MaxNamed = 3;

    /// <summary>A client may choose a name of any length.</summary>
    private const int MaxNameLength = 40;

    /// <summary>These have a figure even while nobody waits, so that their metrics always exist.</summary>
    private static readonly string[] Lasting = [MemoryBudget.Reason, "writes", "messages"];

    /// <summary>One figure for each reason. The ready queue also has the forwarded commands of other nodes.</summary>
    public SlowedFigure[] Report()
    {
        var slowed = ready.Parked.Union(clients.Memory.Waiting > 0 ? clients.Sessions : [])
            .ToLookup(static session => session.SlowedBy, StringComparer.Ordinal);
        var reasons = Lasting.Union(slowed.Select(static all => all.Key).OfType<string>(), StringComparer.Ordinal);
        return [.. reasons.Select(reason => Figure(reason, [.. slowed[reason]]))];
    }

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

    private static SlowedFigure Figure(string reason, List<ClientSession> slowed)
    {
        var credits = slowed.Select(static session => session.Wait).OfType<Claim>().Select(static c => c.Credit);
        return new(
            reason,
            slowed.Count,
            [.. slowed.OrderBy(static session => session.Id).Take(MaxNamed).Select(Describe)],
            [.. credits.Distinct().SelectMany(static credit => credit.Awaited).Distinct(StringComparer.Ordinal)]);
    }

    // A name may contain the separators of INFO.
    private static string Describe(ClientSession session) => session.Name is { Length: > 0 } name
        ? $"{Uri.EscapeDataString(name.AsSpan(0, Math.Min(name.Length, MaxNameLength)))}@{session.Address}"
        : session.Address;
}
