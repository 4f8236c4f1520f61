using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Three nodes at level linearizable: writes beside etcd, and reads beside level one.</summary>
internal static class Consensus
{
    private const string Name = "consensus";
    private const string Etcd = "etcd";

    public static Part Part { get; } = new(Name, "Level linearizable beside etcd and level one", RunAsync);

    private static Contender Linearizable => At("linearizable", "always");

    private static Contender At(string level, string fsync) => Contender.KvStore(
        $"KvStore, {level}, {fsync}",
        3,
        $"kv.log.fsync={fsync}",
        $"kv.consistency.read={level}",
        $"kv.consistency.write={level}");

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        // The code that runs once a round needs about 150,000 requests until the JIT has optimised it.
        bench = bench with { Pacing = new(SampleSeconds: 3, MaxWarmUpSeconds: 25) };
        var set = new RedisLoad("set") { Requests = bench.Scaled(100_000) };
        var (put, few) = (new EtcdLoad("put") { Requests = bench.Scaled(20_000) }, bench.Scaled(2_000));
        var figures = await bench.CompareAsync(
            Name,
            [Contender.Etcd(), Linearizable, At("linearizable", "interval")],
            ("SET", server => server == Etcd ? put : set),
            ("SET, one client", server => server == Etcd
                ? put with { Clients = 1, Requests = few }
                : set with { Clients = 1, Requests = few }));

        // An earlier build may refuse these.
        figures.AddRange(await bench.CompareAsync(
            Name,
            [Linearizable with { OnBuild = null }],
            ("SET again", _ => set),
            ("INCR of one key, all nodes", _ => new SpreadLoad(set with { Command = "INCR count" })),
            ("LPUSH", _ => set with { Command = "lpush" }),
            ("transaction of two keys", _ => LineLoad.Transaction with { Pipeline = 1, Requests = set.Requests })));
        figures.AddRange(await bench.CompareAsync(
            Name,
            [At("one", "always"), Linearizable],
            new RedisLoad("get") { Pipeline = 16, Requests = 1_000_000 }));
        return figures;
    }
}
