using KvStore.Commands.Tests.Routing;
using KvStore.Core.Storage.Cold;

namespace KvStore.Search.Tests.Queries;

/// <summary>Queries and index updates on nodes on which every value is cold.</summary>
public sealed class ColdQueryTests : IDisposable
{
    private const int Keys = 200;

    private readonly SearchCluster _cluster = new(TestGroups.OfDefaultGroup(ColdFolder.AllCold, "n1", "n2"));
    private readonly TestClient _client;

    public ColdQueryTests()
    {
        _cluster.Groups.OpenColdFolders("n1", "n2");
        _client = _cluster.Connect("n1");
        AskForEach("HSET h{0} n {0} body text{0}x");
        AskForEach("JSON.SET j{0} $ [{0}]");
        _cluster.Ask(
                _client,
                "FT.CREATE h PREFIX 1 h SCHEMA n NUMERIC SORTABLE body TEXT",
                "FT.CREATE j ON JSON PREFIX 1 j SCHEMA $[0] AS n NUMERIC")
            .ShouldBe("OK OK");
        _cluster.Run(500);
        // The values that were read for the builds are dropped again.
        foreach (var host in _cluster.Groups.Hosts)
            host.Folder!.Time.Advance(TimeSpan.FromMinutes(1));
        _cluster.Run(200);
    }

    private ColdFolder Folder => _cluster.Groups["n1"].Folder!;

    private ColdCounters Counters => _cluster.Groups["n1"].Replica.Cold.Counters;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("FT.SEARCH h '@n:[7 7]'", "1 h7 n 7 body text7x", 2)]
    [InlineData("FT.SEARCH h '@n:[7 8]' SORTBY n RETURN 1 body", "2 h7 body text7x h8 body text8x", 2)]
    [InlineData("FT.SEARCH j '@n:[7 7]'", "1 j7 $ [7]", 1)]
    [InlineData("FT.AGGREGATE h * LOAD 1 @body GROUPBY 0 REDUCE COUNT_DISTINCT 1 @body AS c", "1 c 200", Keys)]
    public void A_query_waits_for_the_values_that_it_loads_while_clients_are_served(
        string query, string reply, int reads)
    {
        var (other, before) = (_cluster.Connect("n1"), Counters.Reads);
        Folder.IsStalled = true;

        _client.Begin(query);
        _cluster.Run(200);
        _cluster.Ask(other, "INCR c", "FT.SEARCH h '@n:[7 7]' NOCONTENT").ShouldBe("1 1 h7");
        _client.IsWaiting.ShouldBeTrue();
        Folder.IsStalled = false;

        _cluster.Await(_client).ShouldBe(reply);
        (Counters.Reads - before, Counters.BlockingReads).ShouldBe((reads, 0));
    }

    [Fact]
    public void A_hit_that_changes_during_the_wait_is_tested_again()
    {
        var other = _cluster.Connect("n1");
        Folder.IsStalled = true;

        _client.Begin("FT.SEARCH h '@n:[7 9]' SORTBY n RETURN 1 body");
        _cluster.RunUntil(() => Folder.WaitingReads > 0);
        _cluster.Ask(other, "DEL h7", "HSET h8 n -1 body other").ShouldBe("1 0");
        Folder.IsStalled = false;

        _cluster.Await(_client).ShouldBe("1 h9 body text9x");
    }

    [Theory]
    [InlineData("FT.SEARCH h '@n:[7 7]' RETURN 1 body")]
    [InlineData("FT.SEARCH h 'text7x @n:[-7 -7]' NOCONTENT", "HSET h7 n -7")]
    public void The_end_of_a_read_resumes_a_query_without_a_tick(string query, params string[] writes)
    {
        Folder.IsStalled = true;
        _client.Begin([.. writes, query]);
        _cluster.RunUntil(() => Folder.WaitingReads > 0);
        _cluster.Step();
        var nowMs = _cluster.Groups.Net.NowMs;

        Folder.IsStalled = false;
        _cluster.Groups["n1"].Turn(() => Folder.Settle());
        _cluster.Step();

        _cluster.Await(_client).ShouldContain("1 h7");
        _cluster.Groups.Net.NowMs.ShouldBe(nowMs);
    }

    [Fact]
    public void A_peer_supplies_a_damaged_value_of_a_hit()
    {
        Folder.Damage("text7x");

        _cluster.Ask(_client, "FT.SEARCH h '@n:[7 7]' RETURN 1 body").ShouldBe("1 h7 body text7x");

        Counters.Repaired.ShouldBe(1);
    }

    [Fact]
    public void Without_a_sound_copy_the_error_names_the_hit()
    {
        foreach (var host in _cluster.Groups.Hosts)
            host.Folder!.Damage("text7x");

        _cluster.Ask(_client, "FT.SEARCH h '@n:[7 7]' TIMEOUT 9000").ShouldContain("IOERR the value of key 'h7'");
    }

    [Theory]
    [InlineData("FT.SEARCH new * LIMIT 0 0 TIMEOUT 9000")]
    [InlineData("FT.AGGREGATE new * GROUPBY 0 REDUCE COUNT 0 AS c TIMEOUT 9000")]
    [InlineData("MULTI", "FT.SEARCH new * LIMIT 0 0", "EXEC")]
    public void A_query_fails_while_its_index_lacks_an_unreadable_key(params string[] query)
    {
        BuildWithoutAKey();

        _cluster.Ask(_client, query).ShouldContain("IOERR the value of key 'h7'");
        _cluster.Ask(_client, "FT.INFO new").ShouldContain($"num_docs {Keys - 1}");

        _cluster.Groups["n2"].Folder!.Damage("uext7x");
        _cluster.RunUntil(() => Counters.Repaired == 1);
        _cluster.Ask(_client, query).ShouldEndWith($"{Keys}");
    }

    [Fact]
    public void Deleting_the_unreadable_key_makes_the_index_whole()
    {
        BuildWithoutAKey();

        _cluster.Ask(_client, "DEL h7", "FT.SEARCH new * LIMIT 0 0").ShouldBe($"1 {Keys - 1}");
    }

    [Theory]
    [InlineData("OK", "n1")]
    [InlineData("IOERR the value of key 'h7'", "n1", "n2")]
    public void Dropping_the_documents_of_an_index_skips_no_unreadable_one(string reply, params string[] damaged)
    {
        foreach (var node in damaged)
            _cluster.Groups[node].Folder!.Damage("text7x");

        _cluster.Ask(_client, "FT.DROPINDEX h DD").ShouldContain(reply);

        _cluster.Ask(_client, "EXISTS h7").ShouldBe(reply == "OK" ? "0" : "1");
    }

    [Fact]
    public void A_query_in_a_transaction_waits_for_the_repair()
    {
        Folder.Damage("text7x");

        _cluster.Ask(_client, "MULTI", "FT.SEARCH h '@n:[7 7]' RETURN 1 body", "EXEC")
            .ShouldBe("OK QUEUED 1 h7 body text7x");
    }

    [Fact]
    public void A_query_in_a_transaction_sees_changes_that_await_the_disk()
    {
        Folder.IsStalled = true;
        _cluster.Ask(_client, "HSET h7 n -7");
        _cluster.RunUntil(() => Folder.WaitingReads > 0);

        _cluster.Ask(_client, "MULTI", "FT.SEARCH h '@n:[-7 -7]' RETURN 1 body", "EXEC")
            .ShouldBe("OK QUEUED 1 h7 body text7x");
    }

    [Fact]
    public void An_index_waits_for_the_other_fields_of_changed_keys_while_clients_are_served()
    {
        Folder.IsStalled = true;

        AskForEach("HSET h{0} n -1");
        _client.Begin("FT.SEARCH h 'text7x @n:[-1 -1]' NOCONTENT");
        _cluster.Run(200);
        _cluster.Ask(_cluster.Connect("n1"), "INCR c").ShouldBe("1");
        _client.IsWaiting.ShouldBeTrue();
        Folder.IsStalled = false;

        _cluster.Await(_client).ShouldBe("1 h7");
        Counters.BlockingReads.ShouldBe(0);
    }

    [Fact]
    public void A_change_outside_the_schema_reads_no_value()
    {
        var before = Counters.Reads;

        AskForEach("HSET h{0} views 1");
        _cluster.Ask(_client, "FT.SEARCH h text7x NOCONTENT").ShouldBe("1 h7");

        Counters.Reads.ShouldBe(before);
    }

    private void BuildWithoutAKey()
    {
        foreach (var host in _cluster.Groups.Hosts)
            host.Folder!.Damage("text7x");
        _cluster.Ask(_client, "FT.CREATE new PREFIX 1 h SCHEMA body TEXT").ShouldBe("OK");
        _cluster.Run(3_000);
    }

    private void AskForEach(string write) =>
        _cluster.Ask(_client, [.. Enumerable.Range(0, Keys).Select(n => write.Replace("{0}", $"{n}"))]);
}
