using KvStore.EndToEnd.Tests.Clients;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>The script cache as one cache for the whole cluster.</summary>
[Collection(nameof(SharedCluster))]
public sealed class ScriptCacheTests(SharedCluster cluster)
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 2)]
    [InlineData(1, 0)]
    [InlineData(1, 2)]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    public async Task A_script_that_one_node_has_loaded_runs_by_its_hash_on_another(int loader, int runner)
    {
        var name = $"script:{loader}:{runner}";
        var script = $"redis.call('SET', KEYS[1], '{name}') return redis.call('GET', KEYS[1])";

        // Raw commands, because ScriptEvaluate would hide NOSCRIPT by sending the script again.
        var hash = (string)(await cluster.Databases[loader].ExecuteAsync("SCRIPT", "LOAD", script))!;
        var result = await cluster.Databases[runner].ExecuteAsync("EVALSHA", hash, 1, name);

        ((string?)result).ShouldBe(name);
    }
}
