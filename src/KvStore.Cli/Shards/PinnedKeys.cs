using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Shards;

/// <summary>How many keys the pins keep together. If that is all of them, another group gets no data.</summary>
/// <param name="Pinned">The keys of all pins.</param>
/// <param name="Total">The keys of all groups.</param>
internal sealed record PinnedKeys(long Pinned, long Total)
{
    /// <summary>With their pauses they last for several heartbeats.</summary>
    private const int MaxLooks = 20;

    /// <summary>Less than this part of the keys counts as none.</summary>
    private const int NegligiblePart = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits briefly for new pins, which seem empty to a plan until the nodes have reported them.</summary>
    public static async Task<PinnedKeys> CountAsync(NodeConnection connection, Terminal terminal, Reply status)
    {
        for (var looks = 0; looks < MaxLooks && KeysOf(status, "pins").Contains(0); looks++)
        {
            await terminal.Pause(Pause);
            status = await connection.AskAsync("KVSHARDS", "STATUS");
        }
        return new(KeysOf(status, "pins").Sum(), KeysOf(status, "groups").Sum());
    }

    /// <summary>Null unless the plan spreads the slots, but not the keys.</summary>
    public string? WarningFor(Reply plan)
    {
        var empties = plan.Field("groups").Items.Any(
            static group => group.Number("draining") != 0 && group.Number("slots") > 0);
        var moved = KeysOf(plan, "moves").Sum();
        return empties || !IsNegligible(moved) || !IsNegligible(Total - Pinned)
            ? null
            : $"warning: nothing is gained: {Pinned} of {Total} keys are pinned, and stay where they are; "
                + "to spread them, give the keys that commands use together a {hash tag}, and remove the pins";
    }

    private static IEnumerable<long> KeysOf(Reply reply, string field) =>
        reply.Field(field).Items.Select(static item => item.Number("keys"));

    private bool IsNegligible(long keys) => keys * NegligiblePart < Total;
}
