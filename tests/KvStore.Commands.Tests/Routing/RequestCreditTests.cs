using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A caller sends heavy requests no faster than they are answered.</summary>
public sealed class RequestCreditTests : IDisposable
{
    private const int Clients = 20;
    private const int ValueBytes = 10_000;

    // A quarter of it is for requests, so three of these values are in flight.
    private readonly TestGroups _nodes = new(replicas: 1, settings: new() { LinkCreditBytes = 100_000 });

    private string Key => _nodes.KeyOf("g2");

    private int Appended => int.Parse(_nodes.Connect("g2-1").Lines($"STRLEN {Key}"), provider: null) / ValueBytes;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void Heavy_requests_wait_at_the_caller_and_a_light_one_passes(string level)
    {
        var heavy = AppendWithoutReplies(level);
        _nodes.Connect("g1-1").Begin($"CONSISTENCY {level}", $"INCR {{{Key}}}light");
        _nodes.Run(500);

        Appended.ShouldBe(3);
        heavy[^1].Session.SlowedBy.ShouldBe("link");
        _nodes.Connect("g2-1").Lines($"GET {{{Key}}}light").ShouldBe("1");
        _nodes.Net.Loses = static (_, _, _) => false;
        heavy.Select(static client => client.AwaitLines()).ToList()
            .ShouldBe(Enumerable.Range(1, Clients).Select(static i => $"{i * ValueBytes}"));
    }

    [Fact]
    public void A_connection_keeps_its_place_when_a_push_wakes_it()
    {
        var heavy = AppendWithoutReplies("one");

        _nodes["g1-1"].Ready.Wake(heavy[3].Session);
        _nodes.Tick();

        _nodes.Net.Loses = static (_, _, _) => false;
        // The next three are woken together.
        int.Parse(heavy[3].AwaitLines(), provider: null).ShouldBeInRange(4 * ValueBytes, 6 * ValueBytes);
    }

    [Fact]
    public void A_callee_that_answers_nothing_is_not_waited_for()
    {
        AppendWithoutReplies("one");

        _nodes.Run(3_500);

        Appended.ShouldBe(Clients);
    }

    [Fact]
    public void Requests_that_wait_for_a_lost_link_run_once_on_the_next()
    {
        var heavy = AppendWithoutReplies("one");
        var (loses, address) = (_nodes.Net.Loses, default(LinkAddress));
        _nodes.Net.Loses = (from, to, message) =>
        {
            address = message is LinkSegment { Address.IsFromCaller: false } segment ? segment.Address : address;
            return loses(from, to, message);
        };
        _nodes.Run(500);

        _nodes.Net.Loses = static (_, _, _) => false;
        _nodes["g1-1"].Remote.Receive(new LinkReset(address));

        heavy.Count(static client => client.AwaitLines().Contains("TIMEOUT", StringComparison.Ordinal)).ShouldBe(3);
        Appended.ShouldBe(Clients);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void Pipelines_over_both_groups_keep_their_order_while_they_wait(string level)
    {
        var (random, tags) = (new Random(1), new[] { _nodes.KeyOf("g1"), Key });
        var waiting = AppendWithoutReplies(level);
        var expected = new List<string>();
        for (var i = 0; i < Clients; i++)
        {
            var (lengths, commands, replies) = (new int[2], new List<string> { $"CONSISTENCY {level}" }, "OK");
            while (commands.Count < 9)
            {
                var (group, bytes) = (random.Next(2), random.Next(2) == 0 ? 1 : random.Next(1, ValueBytes));
                commands.Add($"APPEND {{{tags[group]}}}{i} {new string('v', bytes)}");
                replies += $" {lengths[group] += bytes}";
            }

            waiting.Add(_nodes.Connect("g1-1"));
            waiting[^1].Begin([.. commands]);
            expected.Add(replies);
        }

        _nodes.Net.Loses = static (_, _, _) => false;
        waiting.Skip(Clients).Select(static client => client.AwaitLines()).ToList().ShouldBe(expected);
    }

    private List<TestClient> AppendWithoutReplies(string level)
    {
        var heavy = Enumerable.Range(0, Clients).Select(_ => _nodes.Connect("g1-1")).ToList();
        heavy.ForEach(client => client.Lines($"CONSISTENCY {level}", $"DEL {Key}"));
        _nodes.Tick();
        var callee = _nodes["g2-1"].Replica.Incarnation;
        _nodes.Net.Loses = (from, _, message) => from == callee && message is LinkSegment { Number: > 0 };
        heavy.ForEach(client => client.Begin($"APPEND {Key} {new string('v', ValueBytes)}"));
        return heavy;
    }
}
