using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Cold;

/// <summary>Slots that leave a node on which every value is cold.</summary>
public sealed class ColdMoveTests
{
    [Fact]
    public void A_move_waits_for_the_disk_while_clients_are_served()
    {
        using var groups = new TestGroups(replicas: 1, isBalanced: false, settings: ColdFolder.AllCold);
        groups.OpenColdFolders("g1-1");
        var (donor, client) = (groups["g1-1"], groups.Connect("g1-1"));
        var numbers = Enumerable.Range(0, 300).ToList();
        client.Lines([.. numbers.SelectMany(static n => (string[])[$"SET s{n} {n}", $"HSET h{n} f {n}"])]);
        groups.Run(500);
        donor.Folder!.IsStalled = true;

        groups.Cluster.Plan(0, []);
        groups.RunUntil(() => donor.Folder.WaitingReads > 0);
        groups.Run(1_000);
        client.Lines([.. numbers.Select(static n => $"SET t{n} new")]).ShouldNotContain("ERR");
        donor.Folder.IsStalled = false;
        groups.RunUntil(() => groups.Cluster.IsAtRest);

        groups["g2-1"].Replica.Data.Count.ShouldBeGreaterThan(200);
        donor.Replica.Cold.Counters.BlockingReads.ShouldBe(0);
        foreach (var n in numbers)
            client.Lines($"GET s{n}", $"HGET h{n} f", $"GET t{n}").ShouldBe($"{n} {n} new");
    }
}
