using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A callee makes no more replies than its caller takes.</summary>
public sealed class LinkCreditTests
{
    private const int Clients = 60;

    [Theory]
    [InlineData("linearizable")]
    [InlineData("leader")]
    public void Requests_with_large_replies_wait_for_the_link_and_none_fails(string level)
    {
        var settings = new ReplicaSettings { LongestMessageBytes = 16_000, LinkCreditBytes = 50_000 };
        using var nodes = TestGroups.OfDefaultGroup(settings, "n1", "n2", "n3");
        nodes.Run(2_000);
        var (page, observer, light) = (new string('v', 12_000), nodes.Connect("n1"), nodes.Connect("n2"));
        observer.Lines($"SET page {page}");
        string[] request = ["MULTI", "INCR ran", "GET page", "EXEC"];
        var heavy = Enumerable.Range(0, Clients).Select(_ => nodes.Connect("n2")).ToList();
        heavy.ForEach(client => client.Lines([$"CONSISTENCY {level}", .. request]));
        light.Lines($"CONSISTENCY {level}", "SET ran 0");

        var leader = nodes["n1"].Replica.Incarnation;
        nodes.Net.Loses = (from, _, message) => from == leader && message is LinkSegment { Number: > 0 };
        heavy.ForEach(client => client.Begin(request));
        nodes.Run(500);
        light.Begin("INCR light");
        nodes.Run(6_000);

        // About twice the credit.
        int.Parse(observer.Lines("GET ran"), provider: null).ShouldBeInRange(3, 10);
        observer.Lines("GET light").ShouldBe("1");
        nodes.Net.Loses = static (_, _, _) => false;
        heavy.ForEach(client => client.AwaitLines().ShouldEndWith(page));
        observer.Lines("GET ran").ShouldBe($"{Clients}");
    }

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void A_new_light_client_of_another_group_passes_a_crowd_of_new_heavy_ones(string level)
    {
        using var nodes = new TestGroups(
            replicas: 1, settings: new() { LongestMessageBytes = 16_000, LinkCreditBytes = 50_000 });
        var (keys, observer) = (nodes.KeysOf("g2", 2), nodes.Connect("g2-1"));
        nodes.Connect("g1-1").Lines($"SET {keys[0]} {new string('v', 12_000)}");
        var callee = nodes["g2-1"].Replica.Incarnation;
        nodes.Net.Loses = (from, _, message) => from == callee && message is LinkSegment { Number: > 0 };
        for (var i = 0; i < Clients; i++)
            nodes.Connect("g1-1").Begin($"CONSISTENCY {level}", $"GET {keys[0]}");
        nodes.Run(3_000);
        // At most twice the credit, however long they wait.
        nodes["g2-1"].Store.Parts.Statistics.Counters.Hits.ShouldBeInRange(1, 9);

        nodes.Connect("g1-1").Begin($"CONSISTENCY {level}", $"INCR {keys[1]}");
        nodes.Run(200);

        observer.Lines($"GET {keys[1]}").ShouldBe("1");
    }

    [Theory]
    [InlineData(0, 16, 18)]
    [InlineData(900, 3, 5)]
    public void The_credit_follows_the_rate_at_which_the_caller_takes_replies(int delayMs, int least, int most)
    {
        using var nodes = new TestGroups(
            replicas: 1, settings: new() { LongestMessageBytes = 16_000, LinkCreditBytes = 200_000 });
        var (page, callee) = (nodes.KeyOf("g2"), nodes["g2-1"]);
        nodes.Connect("g2-1").Lines($"SET {page} {new string('v', 12_000)}");
        var clients = Enumerable.Range(0, Clients).Select(_ => nodes.Connect("g1-1")).ToList();

        RepliesWithoutAcknowledgement(Clients, heldMs: 0);
        RepliesWithoutAcknowledgement(Clients, heldMs: 0);
        RepliesWithoutAcknowledgement(requests: 4, delayMs);

        RepliesWithoutAcknowledgement(Clients, heldMs: 1).ShouldBeInRange(least, most);

        long RepliesWithoutAcknowledgement(int requests, int heldMs)
        {
            var before = callee.Store.Parts.Statistics.Counters.Hits;
            nodes.Delays = (to, message) => to != callee.Replica && message is LinkSegment { Number: > 0 };
            clients[..requests].ForEach(client => client.Begin($"GET {page}"));
            nodes.Run(heldMs);
            var replies = callee.Store.Parts.Statistics.Counters.Hits - before;
            nodes.Delays = static (_, _) => false;
            clients[..requests].ForEach(client => client.AwaitLines());
            nodes.Run(200);
            return replies;
        }
    }

    [Fact]
    public void The_replies_of_unfinished_requests_take_credit_too()
    {
        using var nodes = new TestGroups(replicas: 1);
        var page = nodes.KeyOf("g2");
        nodes.Connect("g2-1").Lines($"SETRANGE {page} 599999 x");
        var callee = nodes["g2-1"].Replica.Incarnation;
        nodes.Net.Loses = (from, _, message) => from == callee && message is LinkSegment { Bytes.Length: > 1_000 };

        // They all start in one turn, when the new link gets its lease.
        for (var i = 0; i < 30; i++)
            nodes.Connect("g1-1").Begin($"GET {page}", $"GET {page}", $"GET {page}");
        nodes.Run(500);

        // The link's window and three times its credit are 16 MiB.
        nodes["g2-1"].Store.Parts.Statistics.Counters.Hits.ShouldBeInRange(8, 30);
    }
}
