using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Execution;

public sealed class EvictionPolicyTests
{
    private static readonly string Value = new('v', 1_000);

    [Theory]
    [InlineData(EvictionPolicy.VolatileLru)]
    [InlineData(EvictionPolicy.VolatileLfu)]
    [InlineData(EvictionPolicy.VolatileRandom)]
    [InlineData(EvictionPolicy.VolatileTtl)]
    public void A_volatile_policy_evicts_every_key_with_an_expiry_and_no_other(EvictionPolicy policy)
    {
        using var store = Start(policy);
        Repeat(store, 100, static i => $"SET a{i} {Value} EX 900\nHSET b{i} f {Value}\nEXPIRE b{i} 900");
        Repeat(store, 100, static i => $"SET kept{i} {Value} EX 900\nPERSIST kept{i}");

        var jobs = Repeat(store, 4_000, static _ => $"RPUSH jobs {Value}").Count(static r => char.IsDigit(r[0]));

        jobs.ShouldBeInRange(1_000, 3_999);
        store.Send("LLEN jobs\nDBSIZE\n").ShouldBe($"{jobs}\n101\n");
        CountExisting(store, "kept").ShouldBe(100);
    }

    [Theory]
    [InlineData(EvictionPolicy.AllKeysLfu, 95, 100)]
    [InlineData(EvictionPolicy.VolatileLfu, 95, 100)]
    [InlineData(EvictionPolicy.VolatileTtl, 95, 100)]
    [InlineData(EvictionPolicy.AllKeysRandom, 20, 70)]
    [InlineData(EvictionPolicy.VolatileLru, 0, 10)]
    public void The_policy_decides_whether_old_popular_keys_with_a_late_deadline_outlast_a_scan(
        EvictionPolicy policy, int least, int most)
    {
        using var store = Start(policy);
        Repeat(store, 100, static i => $"SET hot{i} {Value} EX 9000");
        Repeat(store, 5_000, static i => $"STRLEN hot{i % 100}");

        Repeat(store, 3_000, static i => $"SET cold{i} {Value} EX 900").ShouldAllBe(static r => r == "OK\n");

        CountExisting(store, "hot").ShouldBeInRange(least, most);
    }

    [Fact]
    public void The_frequency_counts_a_command_once_grows_ever_more_slowly_and_decays()
    {
        using var store = Start(EvictionPolicy.AllKeysLfu);
        int Frequency() => int.Parse(store.Send("OBJECT FREQ k\n"));
        store.Send("HSET k a 1\n");
        Frequency().ShouldBe(5);
        Repeat(store, 1, static _ => "HMGET k" + string.Concat(Enumerable.Repeat(" a", 500)));
        Frequency().ShouldBe(6);

        Repeat(store, 1_000, static _ => "HGET k a");
        var frequency = Frequency();
        store.Replica.Advance(store.Replica.NowMs + 180_000);

        frequency.ShouldBeInRange(13, 26);
        Frequency().ShouldBe(frequency - 3);
        store.Send("OBJECT IDLETIME k\n").ShouldStartWith("ERR An LFU maxmemory policy is selected");
    }

    [Fact]
    public void After_a_change_to_LRU_a_counter_is_not_taken_for_idle_time()
    {
        using var store = Start(EvictionPolicy.AllKeysLfu);
        Repeat(store, 1, static _ => "SET k v");

        store.Replica.Administration.ChangeMemoryLimit(2 << 20, EvictionPolicy.AllKeysLru);

        Repeat(store, 1, static _ => "OBJECT IDLETIME k").ShouldBe(["0\n"]);
    }

    private static TestStore Start(EvictionPolicy policy) =>
        new(settings: new() { MemoryLimitBytes = 2 << 20, Eviction = policy });

    private static int CountExisting(TestStore store, string prefix) =>
        Repeat(store, 100, i => $"EXISTS {prefix}{i}").Count(static reply => reply == "1\n");

    private static List<string> Repeat(TestStore store, int count, Func<int, string> command) =>
    [
        .. Enumerable.Range(0, count).Select(i =>
        {
            store.Replica.Advance(store.Replica.NowMs + 2);
            return store.Send(command(i) + "\n");
        }),
    ];
}
