using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Transfers;

/// <summary>IDLETIME and FREQ of RESTORE.</summary>
public sealed class RestoredUseTests
{
    private const string Hour = "3600";

    private static readonly string Text = Encoding.Latin1.GetString(DumpPayload.OfString(new byte[1_000]));

    [Theory]
    [InlineData(EvictionPolicy.NoEviction, "IDLETIME 1000", "IDLETIME", 1000)]
    [InlineData(EvictionPolicy.AllKeysLru, "IDLETIME 9223372036854775807", "IDLETIME", 274_877_906)]
    [InlineData(EvictionPolicy.AllKeysLru, "FREQ 100", "IDLETIME", 0)]
    [InlineData(EvictionPolicy.AllKeysLfu, "FREQ 0", "FREQ", 0)]
    [InlineData(EvictionPolicy.AllKeysLfu, "FREQ 255", "FREQ", 255)]
    [InlineData(EvictionPolicy.AllKeysLfu, "IDLETIME 1000", "FREQ", 5)]
    public void A_key_gets_the_option_that_the_policy_needs(
        EvictionPolicy policy, string option, string shown, int expected)
    {
        using var store = new TestStore(settings: new() { Eviction = policy });
        store.Send("SELECT 3\n");

        store.Resp(["RESTORE", "k", "0", Text, .. option.Split(' ')]).ShouldBe("+OK\r\n");

        store.Send($"OBJECT {shown} k\n").ShouldBe($"{expected}\n");
    }

    [Theory]
    [InlineData(EvictionPolicy.AllKeysLru, "IDLETIME", "10", Hour)]
    [InlineData(EvictionPolicy.AllKeysLfu, "FREQ", "50", "1")]
    public void Hot_keys_outlast_cold_ones_that_are_restored_after_them(
        EvictionPolicy policy, string option, string hot, string cold)
    {
        using var store = new TestStore(settings: new() { MemoryLimitBytes = 2 << 20, Eviction = policy });

        for (var i = 0; i < 3_000; i++)
        {
            store.Replica.Advance(store.Replica.NowMs + 2);
            store.Resp("RESTORE", $"k{i}", "0", Text, option, i < 100 ? hot : cold).ShouldBe("+OK\r\n");
        }

        store.Replica.Status.Counters.Evicted.ShouldBeGreaterThan(1_000);
        Enumerable.Range(0, 100).Count(i => store.Send($"EXISTS k{i}\n") == "1\n").ShouldBe(100);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("leader")]
    [InlineData("quorum")]
    [InlineData("linearizable")]
    public void Every_node_has_the_idle_time_of_keys_that_are_restored_through_a_follower(string level)
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = 8 << 20, Eviction = EvictionPolicy.AllKeysLru };
        using var groups = new TestGroups(groups: 1, replicas: 3, settings: settings);
        var client = groups.Connect("g1-2");
        using var source = new TestStore();
        source.Send("HSET h a 1 b 2\n");
        var hash = source.Resp("DUMP", "h").Split("\r\n", 2)[1][..^2];
        // Replacing a key looks it up, which must not be reported to the peers as a read.
        client.Lines($"CONSISTENCY {level}", "HSET h old 1");
        groups.Run(1_000);

        Restore(client, "s", Text);
        Restore(client, "h", hash);
        groups.Run(500);

        IdleTimes(groups, "s").Concat(IdleTimes(groups, "h")).ShouldAllBe(static seconds => seconds >= 3_600);
    }

    [Theory]
    [InlineData("PING", true)]
    [InlineData("SET k newer", false)]
    public void An_idle_time_waits_for_its_write_and_does_not_apply_to_a_later_one(string next, bool isIdle)
    {
        using var groups = new TestGroups(groups: 1, replicas: 3);
        var client = groups.Connect("g1-1");
        groups.Delays = static (_, message) => message is Mutations or BackfillRequest;
        Restore(client, "k", Text);
        client.Lines(next);
        groups.Run(300);

        groups.Delays = static (_, _) => false;
        groups.Run(500);

        IdleTimes(groups, "k").ShouldAllBe(seconds => (seconds >= 3_600) == isIdle);
    }

    private static void Restore(TestClient client, string key, string payload) =>
        client.BeginRaw(TestStore.Encode("RESTORE", key, "900000", payload, "REPLACE", "IDLETIME", Hour))
            .AwaitRaw().ShouldBe("+OK\r\n");

    private static List<int> IdleTimes(TestGroups groups, string key) =>
    [
        .. Enumerable.Range(1, 3).Select(node => int.Parse(
            groups.Connect($"g1-{node}").Lines("CONSISTENCY one", $"OBJECT IDLETIME {key}")["OK ".Length..])),
    ];
}
