using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A lock or a queue in the first group guards data in the second, whose replication is slow.</summary>
[Trait("Category", "Gate")]
public sealed class CausalityTests : IDisposable
{
    private readonly TestGroups _groups = new(groups: 3);
    private readonly string _guard;
    private readonly string _data;

    public CausalityTests()
    {
        (_guard, _data) = (_groups.KeyOf("g1"), _groups.KeyOf("g2"));
        _groups.Delays = static (to, message) => to.Groups.Name == "g2" && message is Mutations or BackfillRequest;
    }

    public static TheoryData<string, string> Nodes => new()
    {
        { "g2-1", "g2-2" }, { "g2-2", "g2-1" }, { "g2-1", "g1-1" }, { "g2-2", "g1-2" }, { "g1-2", "g2-1" },
        { "g1-2", "g2-2" }, { "g3-1", "g2-1" }, { "g3-1", "g2-2" }, { "g2-1", "g3-1" }, { "g2-2", "g3-1" },
    };

    public void Dispose() => _groups.Dispose();

    [Theory]
    [MemberData(nameof(Nodes))]
    public void The_next_holder_of_a_lock_reads_what_the_last_one_wrote(string first, string second) =>
        PassLock(first, second, $"DEL {_guard}");

    [Theory]
    [MemberData(nameof(Nodes))]
    public void So_does_the_next_holder_of_a_lock_that_was_released_without_the_leader(string first, string second) =>
        PassLock(first, second, "CONSISTENCY one", $"DEL {_guard}");

    [Theory]
    [MemberData(nameof(Nodes))]
    public void A_worker_reads_the_payload_that_a_pipeline_wrote_before_its_job(string producer, string worker)
    {
        ConnectWriter(producer).Lines($"SET {_data} 1", $"LPUSH {_guard} job").ShouldBe("OK 1");
        ReadAfter(worker, $"RPOP {_guard}").ShouldAllBe(static value => value == "1");
    }

    [Theory]
    [InlineData("SET {data} 1", "LPUSH {guard} job", false)]
    [InlineData("HSET {data} f 1", "DEL {guard}", false)]
    [InlineData("LPUSH {data} 1", "LPUSH {guard} 1", true)]
    [InlineData("SET {data} 1", "EXPIRE {guard} 9", true)]
    [InlineData("GET {data}", "LPUSH {guard} 1", true)]
    public void Only_a_handover_waits_for_earlier_writes_to_other_groups(string first, string second, bool isAhead)
    {
        _groups.Connect("g3-1").Begin(Named(first), Named(second));
        _groups.Net.UnderWay.Count(static sent => sent.Message is LinkSegment).ShouldBe(isAhead ? 2 : 1);
    }

    [Fact]
    public void A_bulk_load_with_an_index_in_another_group_takes_two_round_trips()
    {
        var client = _groups.Connect("g3-1");
        client.Lines([.. Enumerable.Range(0, 50).Select(n => $"HSET {_data} {n} 1\nSADD {_guard} {n}")]);
        (client.Session.Routes as Serving.Forwarding.Caller.ClientRoutes)!.Requests.ShouldBe(2);
    }

    [Fact]
    public void A_replica_that_stays_behind_delays_requests_once()
    {
        _groups.Net.Loses = static (_, _, message) => message is Mutations or TransferChunk;
        _groups.Connect("g2-1").Lines($"SET {_data} 1", $"LPUSH {_guard} job");
        var (reader, startedMs) = (_groups.Connect("g2-2"), _groups.Net.NowMs);
        reader.Lines($"RPOP {_guard}");
        reader.Lines($"RPOP {_guard}");
        (_groups.Net.NowMs - startedMs).ShouldBeInRange(2_000, 2_200);
    }

    private void PassLock(string first, string second, params string[] release)
    {
        var holder = ConnectWriter(first);
        holder.Lines($"SET {_guard} me NX").ShouldBe("OK");
        holder.Lines($"SET {_data} 1", "CONSISTENCY default").ShouldBe("OK OK");
        holder.Lines(release).ShouldEndWith("1");
        _groups.Run(100);
        ReadAfter(second, $"SET {_guard} me NX").ShouldAllBe(static value => value == "1");
    }

    // That follower would wait for its leader's mutation, which is delayed.
    private TestClient ConnectWriter(string node)
    {
        var client = _groups.Connect(node);
        if (node == "g2-2")
            client.Lines("CONSISTENCY WRITE one CONDITIONAL leader").ShouldBe("OK");
        return client;
    }

    private string Named(string command) => command
        .Replace("{data}", _data, StringComparison.Ordinal).Replace("{guard}", _guard, StringComparison.Ordinal);

    // Two connections of a pool read from any replica, so another group spreads them over its two nodes.
    private string[] ReadAfter(string node, string acquire)
    {
        var (taker, other) = (_groups.Connect(node).Begin(acquire), _groups.Connect(node));
        _groups.Run(300);
        var isTaken = !taker.IsWaiting;
        if (!isTaken)
            _groups.Delays = static (_, _) => false;
        taker.AwaitLines().ShouldBeOneOf("OK", "job");
        TestClient[] readers = [taker, other, _groups.Connect(node)];
        foreach (var local in readers[..2])
            local.Lines("CONSISTENCY READ one").ShouldBe("OK");
        foreach (var reader in readers)
            reader.Begin($"GET {_data}");
        _groups.Run(300);
        _groups.Delays = static (_, _) => false;
        return Array.ConvertAll(readers, static reader => reader.AwaitLines());
    }
}
