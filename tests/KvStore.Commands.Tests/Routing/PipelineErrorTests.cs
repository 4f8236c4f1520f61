namespace KvStore.Commands.Tests.Routing;

/// <summary>No error makes a client repeat a pipeline of which a part has run.</summary>
public sealed class PipelineErrorTests : RoutingSpec
{
    private const string Down = "CLUSTERDOWN no node of group g2 is serving; not applied";
    private const string Stopping = "LOADING this node is shutting down: use another node";

    [Fact]
    public void CLUSTERDOWN_gets_a_prefix_only_if_commands_follow_outside_a_transaction()
    {
        KillFarGroup();

        Client.Resp($"GET {Far}", $"INCR {Near}", "DBSIZE", $"GET {Far}")
            .ShouldBe($"-UNAVAILABLE {Down} :1 -UNAVAILABLE {Down} -{Down}");
        Client.Resp($"GET {Far}").ShouldBe($"-{Down}");
        Client.Resp("MULTI", $"INCR {Far}", "EXEC")
            .ShouldBe($"+OK +QUEUED -EXECABORT Transaction discarded because of: {Down}");
        Client.Lines("INFO errorstats").ShouldContain("errorstat_UNAVAILABLE:count=2");
    }

    [Fact]
    public void A_pipeline_that_arrives_in_pieces_is_still_a_pipeline()
    {
        KillFarGroup();
        var get = TestStore.Encode("GET", Far);

        Client.BeginRaw(get + get[..3]).AwaitLines().ShouldBe($"-UNAVAILABLE {Down}");
        Client.BeginRaw(get[3..]).AwaitLines().ShouldBe($"-{Down}");
        Client.Resp($"SET {Far} {new string('x', 1_200)}").ShouldBe($"-UNAVAILABLE {Down}");
    }

    [Fact]
    public void Nothing_runs_after_a_blocked_command_that_gets_LOADING()
    {
        var client = Groups.Connect("g1-1");
        client.BeginRaw(TestStore.Encode("BLPOP", $"{{{Near}}}jobs", "0") + TestStore.Encode("INCR", Near));
        Groups.Run(200);
        Groups["g1-1"].Store.ServerInfo.Stopping = true;

        client.AwaitLines().ShouldBe($"-{Stopping} -{Stopping}");
    }

    [Fact]
    public void LOADING_gets_a_prefix_if_a_later_command_has_run_in_another_group()
    {
        using var groups = new TestGroups(groups: 3);
        var (client, refusing) = (groups.Connect("g1-2"), groups.Hosts.Skip(2).Take(2).ToList());
        refusing.ForEach(static host => host.Store.ServerInfo.Loading = true);
        client.BeginRaw(TestStore.Encode("GET", groups.KeyOf("g2")) + TestStore.Encode("INCR", groups.KeyOf("g3")));
        groups.Run(200);
        groups["g1-2"].Store.ServerInfo.Loading = true;

        client.AwaitLines().ShouldMatch("^-UNAVAILABLE LOADING .* :1$");
    }

    [Theory]
    [InlineData("redis-py", "UNAVAILABLE ")]
    [InlineData("ioredis", "")]
    public void LOADING_after_the_first_command_gets_a_prefix_only_for_redis_py(string library, string prefix)
    {
        var client = Groups.Connect("g1-1");
        client.Resp($"CLIENT SETINFO LIB-NAME {library}");
        client.BeginRaw(TestStore.Encode("INCR", Near) + TestStore.Encode("BLPOP", $"{{{Near}}}jobs", "0"));
        Groups.Run(200);
        Groups["g1-1"].Store.ServerInfo.Stopping = true;

        client.AwaitLines().ShouldBe($":1 -{prefix}{Stopping}");
        client.Resp($"INCR {Near}", $"INCR {Near}").ShouldBe($"-{Stopping} -{prefix}{Stopping}");

        var increment = TestStore.Encode("INCR", Near);
        client.BeginRaw(increment + increment[..3]).AwaitLines().ShouldBe($"-{Stopping}");
        client.BeginRaw(increment[3..]).AwaitLines().ShouldBe($"-{prefix}{Stopping}");
    }

    private void KillFarGroup() => Groups.Cluster.Of("g2").ToList().ForEach(Groups.Net.Kill);
}
