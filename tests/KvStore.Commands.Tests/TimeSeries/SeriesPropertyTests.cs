using KvStore.Commands.Tests.Consensus;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesPropertyTests : RoundSpec
{
    private readonly Random _random = new(TestSeed.Value);
    private readonly SortedDictionary<long, int> _list = [];

    [Fact]
    public void A_series_that_three_nodes_write_in_turn_equals_a_plain_list_and_so_does_its_compaction()
    {
        var clients = Enumerable.Range(1, 3).Select(n => Connect($"n{n}", "one")).ToList();
        Client.Lines("TS.CREATE k DUPLICATE_POLICY sum", "TS.CREATE d", "TS.CREATERULE k d AGGREGATION sum 500");
        for (var step = 0; step < 120; step++)
        {
            Nodes.Run(100);
            var client = clients[_random.Next(3)];
            var from = _random.NextInt64(_list.Keys.LastOrDefault() + 2);
            var to = from + _random.Next(step % 3 == 0 ? 5_000 : 200);
            if (_random.Next(5) == 0)
                client.Lines($"TS.DEL k {from} {to}").ShouldBe($"{_list.Keys.ToList().Count(Remove)}");
            else
                Add(client, _random.Next(2) == 0 ? from : _list.Keys.LastOrDefault(), 1 << _random.Next(9));

            var some = _list.Where(s => s.Key >= from - 300 && s.Key <= to).ToList();
            client.Lines($"TS.REVRANGE k {Math.Max(from - 300, 0)} {to}").ShouldBe(Text(Enumerable.Reverse(some)));
            client.Lines("TS.RANGE k - +").ShouldBe(Text(_list));
            client.Lines("TS.GET k").ShouldBe(Text(_list.TakeLast(1)));
            client.Lines("TS.INFO k").ShouldStartWith($"totalSamples {_list.Count} ");
            var sums = _list.AggregateBy(static s => s.Key / 500 * 500, 0, static (sum, s) => sum + s.Value).ToList();
            client.Lines("TS.REVRANGE k - + AGGREGATION sum 500").ShouldBe(Text(Enumerable.Reverse(sums)));
            client.Lines("TS.RANGE d - + LATEST").ShouldBe(Text(sums));

            bool Remove(long time) => time >= from && time <= to && _list.Remove(time);
        }
    }

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void Every_acknowledged_sample_survives_partitions(string level)
    {
        var clients = Enumerable.Range(1, 3).Select(n => Connect($"n{n}", level)).ToList();
        Client.Lines("TS.ADD k 0 1 DUPLICATE_POLICY last");
        _list[0] = 1;
        for (var step = 1; step < 13; step++)
        {
            Heal();
            Nodes.Run(3_000);
            Isolate($"n{(step % 3) + 1}");
            foreach (var (i, client) in clients.Index())
            {
                // Each side also writes a sample again that lies in another side's chunk.
                var times = Enumerable.Range(0, 20).Select(n => (step * 100L) + (n * 3) + i)
                    .Append(_list.Keys.Last(time => time < step * 100)).ToList();
                if (client.Lines($"TS.MADD {string.Join(' ', times.Select(static t => $"k {t} 1"))}") is [< 'A', ..])
                    times.ForEach(time => _list[time] = 1);
            }
        }
        Heal();
        Nodes.Run(10_000);

        _list.Count.ShouldBeGreaterThan(100);
        OnEachNode("TS.RANGE k - +").Distinct(StringComparer.Ordinal).ShouldHaveSingleItem().Split(' ').Chunk(2)
            .Select(static row => long.Parse(row[0], provider: null)).Intersect(_list.Keys).ShouldBe(_list.Keys);
    }

    [Theory]
    [InlineData("n1", "n2", "2 2")]
    [InlineData("n2", "n1", "2 2")]
    [InlineData("n1", "n2", "0 3")]
    public void A_deletion_spares_what_the_other_side_of_a_partition_added(string adder, string deleter, string range)
    {
        Client.Lines("TS.CREATE k");
        Nodes.Run(3_000);
        Isolate(adder);
        Nodes.Run(30_000);
        Connect(adder, "one").Lines("TS.MADD k 1 1 k 2 2 k 3 3").ShouldBe("1 2 3");
        Heal();
        Nodes.Run(30_000);
        Isolate(adder);
        Nodes.Run(30_000);

        Connect(adder, "one").Lines("TS.ADD k 4 4").ShouldBe("4");
        Nodes.Run(100);
        Connect(deleter, "one").Lines($"TS.DEL k {range}").ShouldMatch("^[13]$");
        Heal();
        Nodes.Run(30_000);

        OnEachNode("TS.RANGE k 4 +").ShouldAllBe(reply => reply == "4 4");
        Client.Lines($"TS.DEL k {range}");
        Nodes.Run(3_000);
        OnEachNode("TS.RANGE k - +").ShouldAllBe(reply => reply == (range == "2 2" ? "1 1 3 3 4 4" : "4 4"));
    }

    [Fact]
    public void An_addition_replicates_one_chunk_and_no_labels()
    {
        var (writer, bytes) = (Nodes.Connect("n1"), 0);
        writer.Lines($"TS.ADD k 1 1 LABELS a {new string('v', 2_000)}", "TS.ADD k 2 1");
        Nodes.Run(100);
        Nodes.Net.Published += message => bytes += message.Records.Length;

        writer.Lines("TS.ADD k 3 1").ShouldBe("3");
        Nodes.Run(100);

        bytes.ShouldBeInRange(40, 150);
    }

    private static string Text(IEnumerable<KeyValuePair<long, int>> samples) =>
        string.Join(' ', samples.Select(static s => $"{s.Key} {s.Value}"));

    private void Add(Routing.TestClient client, long time, int longestStep)
    {
        var arguments = new List<string>();
        for (var left = _random.Next(1, 90); left > 0; left--, time += _random.Next(longestStep + 1))
        {
            var value = _random.Next(1_000);
            _list[time] = _list.GetValueOrDefault(time) + value;
            arguments.Add($"k {time} {value}");
        }
        client.Lines($"TS.MADD {string.Join(' ', arguments)}").ShouldMatch("^[0-9 ]+$");
    }
}
