namespace KvStore.Search.Tests.Queries;

public sealed class ManyIndexesTests : SingleNodeSpec
{
    [Fact]
    public void Indexes_that_come_and_go_during_shared_scans_have_exactly_the_keys_of_their_prefixes()
    {
        Fill(5_000);
        var (random, keys) = (new Random(1), Enumerable.Range(0, 5_000).Select(static n => $"d{n}").ToHashSet());
        var (indexes, other) = (new Dictionary<int, string[]>(), Cluster.Connect("n1"));
        for (var step = 0; step < 300; step++)
        {
            var (name, key) = (random.Next(30), $"d{random.Next(6_000)}");
            string[] prefixes = [$"d{random.Next(12)}", $"d{random.Next(200)}"];
            Ask(keys.Remove(key) || !keys.Add(key) ? $"DEL {key}" : $"HSET {key} n 1");
            if (indexes.TryAdd(name, prefixes))
            {
                Ask($"FT.CREATE {name} PREFIX 2 {string.Join(' ', prefixes)} SCHEMA n NUMERIC").ShouldBe("OK");
                Host.Tick(0);
            }
            else if (random.Next(8) > 0 && indexes.Remove(name))
            {
                Ask($"FT.DROPINDEX {name}");
            }
            else
            {
                var count = keys.Count(k => indexes[name].Any(p => k.StartsWith(p, StringComparison.Ordinal)));
                Cluster.Ask(other, $"FT.SEARCH {name} * LIMIT 0 0").ShouldBe($"{count}");
            }
        }
    }
}
