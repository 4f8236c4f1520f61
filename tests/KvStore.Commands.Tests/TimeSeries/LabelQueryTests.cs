using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Tests.Sweep;
using KvStore.TimeSeries.Queries;
using KvStore.TimeSeries.Storage;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class LabelQueryTests : IDisposable
{
    private const string Reduced = "TS.MRANGE - + AGGREGATION avg 1 EMPTY FILTER a=a GROUPBY a REDUCE max";

    private readonly SmallNode _node = new();

    [Theory]
    [InlineData(Reduced, "-OOM the command needs more than the 4194304 bytes")]
    [InlineData("TS.RANGE k - + AGGREGATION avg 1 EMPTY", "-OOM the command needs more")]
    [InlineData($"MULTI; {Reduced}; EXEC", "*1\r\n-OOM the command needs more")]
    [InlineData($"MULTI; SET written 1; {Reduced}; EXEC", "-EXECABORT Transaction discarded because of: OOM")]
    [InlineData($"EVAL redis.call('SET','written',1)redis.call(unpack(ARGV)) 0 {Reduced}", "-OOM the command needs")]
    public void A_read_that_outgrows_the_heap_gets_one_error(string commands, string error)
    {
        _node.Run("TS.ADD k 0 1 LABELS a a; TS.ADD k 1000000 1");

        _node.Run(commands).Reply.ShouldStartWith(error);

        _node.Run("EXISTS written").Reply.ShouldBe(":0\r\n");
    }

    [Fact]
    public void The_reduced_copy_counts_beside_the_rows()
    {
        // The rows and their reply take 3.6 MB, and with the copy 4.8 MB.
        _node.Run("TS.ADD k 0 1 LABELS a a; TS.ADD k 69999 1");

        _node.Run("TS.MRANGE - + AGGREGATION avg 1 EMPTY FILTER a=a").Reply.ShouldContain("*70000\r\n");
        _node.Run(Reduced).Reply.ShouldStartWith("-OOM");
    }

    [Fact]
    public void Each_group_has_a_share_of_the_room_and_the_join_counts_all_parts()
    {
        const string range = "TS.MRANGE - + AGGREGATION avg 1 EMPTY";
        // A node has 6 MiB for a request.
        using var groups = new TestGroups(replicas: 1, settings: new() { MachineMemoryBytes = 48 << 20 });
        groups.Run(3_000);
        var client = groups.Connect("g1-1");
        foreach (var key in (string[])[groups.KeyOf("g1"), groups.KeyOf("g2")])
            client.Lines($"TS.ADD {key} 0 1 LABELS a a", $"TS.ADD {key} 1000000 1");

        client.Resp($"{range} FILTER a=a").ShouldStartWith("-OOM the command needs more than the 3");
        client.Resp($"{range} COUNT 55000 FILTER a=a").ShouldStartWith("-OOM the command needs more than the 6");
        client.Resp($"{range} COUNT 9000 FILTER a=a GROUPBY a REDUCE sum").ShouldEndWith(":8999 +NaN");
    }

    [Fact]
    public void Merged_filters_match_what_each_filter_matches()
    {
        var random = new Random(TestSeed.Value);
        string[] names = ["a", "b", "c"];
        string?[][] lists = [[null], [], ["1"], ["2"], ["1", "2"], ["2", "3"]];
        for (var round = 0; round < 2_000; round++)
        {
            var merged = new LabelFilters();
            var filters = random.GetItems(names, random.Next(1, 5))
                .Select(name => (Name: name, IsEqual: random.Next(2) == 0, Values: lists[random.Next(6)])).ToList();
            filters.ForEach(filter => merged.Add(filter.Name, filter.IsEqual, filter.Values));
            for (var series = 0; series < 4; series++)
            {
                Labels labels = [.. random.GetItems(names, random.Next(5)).Select(n => (n, $"{random.Next(1, 4)}"))];

                merged.Matches(labels).ShouldBe(filters.TrueForAll(
                    f => f.Values.Contains(labels.ValueOf(f.Name), StringComparer.Ordinal) == f.IsEqual));
            }
        }
    }

    [Fact]
    public void Many_filters_cost_nothing_for_each_series()
    {
        _node.Run([.. Enumerable.Range(0, 500).Select(static i => $"TS.CREATE s{i} LABELS a a".Split(' '))]);
        var filters = Enumerable.Range(0, 5_000).Select(static i => $"l{i}!=v");

        var outcome = _node.Run($"MULTI; TS.QUERYINDEX a=a {string.Join(' ', filters)}; EXEC");

        outcome.Reply.ShouldStartWith("*1\r\n*500\r\n");
        outcome.AllocatedBytes.ShouldBeLessThan(SmallNode.HeapBytes);
    }

    public void Dispose() => _node.Dispose();
}
