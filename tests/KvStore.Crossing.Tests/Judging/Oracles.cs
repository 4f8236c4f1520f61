using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>
/// The servers that know the right answers. One is a real Redis. That has no modules, so JSON, sketches, time series
/// and indexes are in other databases, for which the oracle is one node without a disk and without limits.
/// </summary>
internal sealed class Oracles : IDisposable
{
    private const long PlainMemoryBytes = 8L << 30;

    private readonly Plan _plan;
    private readonly RedisProcess _redis;
    private readonly ISite _plain;

    public Oracles(Plan plan)
    {
        _plan = plan;
        _redis = RedisProcess.StartAsync(plan.Redis).Result;
        var plain = plan with
        {
            Groups = 1,
            GroupSize = 1,
            Small = null,
            Scale = plan.Scale with { MemoryBytes = PlainMemoryBytes },
            Settings = new(SettingMix.Default.Values.Add(SettingTable.Durability, ["off"])),
        };
        _plain = ISite.Of(plain);
        new Deployment(plain, _plain).StartAll();
    }

    /// <summary>Connects to the oracle of a database, and selects that.</summary>
    public Caller Connect(int database)
    {
        var isRedis = database - _plan.RedisDatabase is 0 or 1;
        var client = isRedis ? new Caller(_redis.Connect()) : _plain.Connect(0);
        client.Call("SELECT", $"{database}").IsError.ShouldBeFalse();
        return client;
    }

    public void CallBoth(params string[] command)
    {
        foreach (var database in (int[])[_plan.RedisDatabase, _plan.ModuleDatabase])
        {
            using var client = Connect(database);
            client.Call(command).IsError.ShouldBeFalse();
        }
    }

    public void Dispose()
    {
        _redis.Dispose();
        _plain.Dispose();
    }
}
