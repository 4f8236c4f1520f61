using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Pins;

/// <summary>Two groups, and an operator who pins.</summary>
public abstract class PinSpec : RoutingSpec
{
    protected static string[] Keys(string prefix, int count) => [.. Enumerable.Range(0, count).Select(n => prefix + n)];

    /// <summary>Runs a subcommand of KVSHARDS, and waits until its moves have ended.</summary>
    protected void Shards(string command)
    {
        Client.Lines($"KVSHARDS {command}").ShouldBe("OK");
        Groups.RunUntil(() => Groups.Cluster.IsAtRest);
        Groups.Run(600);
    }

    protected void Fill(params IEnumerable<string> keys) =>
        Client.Lines($"MSET {string.Join(' ', keys.Select(static key => $"{key} v"))}").ShouldBe("OK");

    /// <summary>The keys that a group stores, owned or not.</summary>
    protected long StoredIn(string group) => Groups[$"{group}-1"].Replica.Groups.Self is var self
        ? self.Keys + self.StrayKeys
        : 0;
}
