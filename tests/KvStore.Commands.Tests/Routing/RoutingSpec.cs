using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Two groups of two nodes with half of the slots each, and a client of the first group's follower.</summary>
public abstract class RoutingSpec : IDisposable
{
    private protected RoutingSpec() =>
        (Client, Near, Far) = (Groups.Connect("g1-2"), Groups.KeyOf("g1"), Groups.KeyOf("g2"));

    private protected TestGroups Groups { get; } = new();

    private protected TestClient Client { get; }

    /// <summary>A key of the client's group.</summary>
    protected string Near { get; }

    /// <summary>A key of the other group.</summary>
    protected string Far { get; }

    public void Dispose()
    {
        Groups.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Calls a scan with each cursor until it ends, and returns all that it has found.</summary>
    protected static List<string> ScanAll(Func<string, string> scan)
    {
        List<string> found = [];
        for (var (cursor, calls) = ("0", 0); cursor != "0" || calls == 0; calls++)
        {
            calls.ShouldBeLessThan(1_000);
            var reply = scan(cursor).Split(' ');
            ulong.Parse(cursor = reply[0], provider: null).ShouldBeLessThan(1UL << 53);
            found.AddRange(reply[1..]);
        }
        return found;
    }

    /// <summary>The node of the other group that runs the client's commands.</summary>
    private protected TestHost HostOfClient()
    {
        Client.Begin($"EXISTS {Far}");
        var to = Groups.Net.UnderWay.FindLast(static sent => sent.Message is LinkSegment { Number: > 0 }).To;
        Client.AwaitLines();
        return Groups.Hosts.Single(host => host.Replica.Incarnation == to);
    }
}
