using System.Buffers;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;
using KvStore.TimeSeries;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesStorageTests : SeriesSpec
{
    // The samples of Compressed, with a rule into d.
    private const string Own = """
        07812af4a47ad721f801050107051ea0bb0d000000000000000000000000000000000000000000001000000100050207010506010061
        01006205030703640540787011010000000000f4010000000000009a9999999999f13f02000000000000000000000000000000666666
        6666661040ec51b81e856b24409a9999999999f13f00000000000008406666666666660040666666666666004070110100000000009a
        9999999999f13f7111010000000000000000000000084005030704640515640000000000000000000000000000000000000003051207
        1600000000000000010000000000000007053e0771110100000000000100000000000000000000000000084062f03f800a62f47fe20b
        188088d4039a9999999999edff80fc9e0488019a9999999999f97f000a00cee17e815fce7392
        """;

    private const string Compressed = """
        07814d20c1f9360f100905016b0280000dbba00230020202800001117104000000000000084002070201020002000400000000000000
        000201050161050162020002010230020702412d02813ff0000000000000020102800001117102010281400800000000000002000201
        05c32a300d290e4cff2f0c980178c919f8cdcc40000cf6ff0fb52100c05708efff5f33600002ff0f00a000010000000e0019755a19df
        d2f1a4
        """;

    private const string Uncompressed = """
        07814d20c1f9360f10090501750200023002010209040000000000001040020402010200020004000000000000000002000200020202
        010203023005c31a30010100e0030002f83f02e0030e03000040032004e0010001084002090201023005c31130010900e00300011040
        e0030de00a000000000e007bdbfc8dc48560bc
        """;

    [Theory]
    [InlineData(Own, "1 1 11 1 21 2.5 32 -7 500 1.1 70000 1.1 70001 3")]
    [InlineData(Compressed, "1 1 11 1 21 2.5 32 -7 500 1.1 70000 1.1 70001 3")]
    [InlineData(Uncompressed, "1 1.5 2 2 3 3 9 4")]
    public void Stored_dumps_and_those_of_Redis_are_read(string hex, string samples)
    {
        Restore("k", BytesOf(hex)).ShouldBe("+OK");

        Store.Send("TS.RANGE k - +\n").Replace('\n', ' ').Trim().ShouldBe(samples);
        Ask("TYPE k; TS.ADD k 80000 1; TS.GET k").ShouldBe("+TSDB-TYPE :80000 *2 :80000 +1");
    }

    [Fact]
    public void The_stored_format_is_unchanged()
    {
        Ask("TS.CREATE k RETENTION 900000 LABELS a b; TS.CREATE d; TS.CREATERULE k d AGGREGATION sum 100");
        Ask("TS.MADD k 1 1 k 11 1 k 21 2.5 k 32 -7 k 500 1.1 k 70000 1.1 k 70001 3");

        Convert.ToHexStringLower(Store.OwnDump("k")).ShouldBe(Own.ReplaceLineEndings(""));
    }

    [Theory]
    [InlineData(Own)]
    [InlineData(Compressed)]
    [InlineData(Uncompressed)]
    public void A_damaged_dump_is_refused_or_gives_a_series_that_every_command_bears(string hex)
    {
        var random = new Random(TestSeed.Value);
        Ask("TS.CREATE k; TS.CREATE d; TS.CREATERULE k d AGGREGATION sum 100");
        for (var i = 0; i < 500; i++)
        {
            var body = BytesOf(hex)[..^10];
            body[random.Next(10, body.Length)] = (byte)(random.Next(2) == 0 ? random.Next(256) : 255);
            var payload = new ArrayBufferWriter<byte>();
            payload.Write(body);
            if (Restore("k", DumpPayload.Seal(payload).ToArray()) != "+OK")
                continue;
            Ask("TS.ADD k 70500 1; TS.ADD k 15 1; TS.REVRANGE k - + AGGREGATION twa 7; TS.INFO k DEBUG");
            Ask("TS.MGET FILTER a=b; TS.GET d LATEST; TS.DEL k 5 40; TS.DEL k 600 +");
            Restore("copy", Dump("k")).ShouldBe("+OK");
        }

        Store.ServerInfo.Failures.ShouldBeEmpty();
    }

    [Fact]
    public void The_last_possible_time_overflows_nothing()
    {
        Ask($"TS.ADD k 0 1; TS.ADD k {long.MaxValue} 3");

        Ask($"TS.RANGE k - + AGGREGATION twa {long.MaxValue} EMPTY")
            .ShouldBe($"*2 *2 :0 +2 *2 :{long.MaxValue} +3");
        Ask("TS.REVRANGE k - + AGGREGATION sum 1 EMPTY COUNT 2; TS.DEL k - +; EXISTS k").ShouldEndWith("+0 :2 :1");
    }

    [Fact]
    public void A_regular_sample_with_a_random_value_takes_at_most_twelve_bytes()
    {
        var random = new Random(TestSeed.Value);
        Ask("TS.CREATE k");
        Fill(30_000, _ => (random.NextDouble() - 0.5) * 1e6);

        int.Parse(Ask("MEMORY USAGE k SAMPLES 0")[1..], provider: null).ShouldBeLessThan(12 * 30_000);
    }

    [Fact]
    public void Retention_frees_a_few_chunks_with_each_addition()
    {
        Ask("TS.CREATE k");
        Fill(5_000, static i => i);
        var before = Chunks();

        Ask("TS.ALTER k RETENTION 1500; TS.ADD k 5000000 1; TS.RANGE k - + AGGREGATION count 9000000")
            .ShouldEndWith("+2");
        Chunks().ShouldBeInRange(before - 8, before - 1);
        for (var i = 1; i < 30; i++)
            Ask($"TS.ADD k {5_000_000 + i} 1");
        Chunks().ShouldBeLessThan(9);

        int Chunks() => int.Parse(Ask("TS.INFO k").Split("chunkCount :")[1].Split(' ')[0], provider: null);
    }

    [Fact]
    public void A_long_range_yields_counts_in_the_budget_and_waits_without_memory_while_that_is_spent()
    {
        const string range = "TS.RANGE k 0 + AGGREGATION sum 1 EMPTY";
        Ask("TS.ADD k 0 1; TS.ADD k 199999 1");
        Store.Batch.Output.Claim = new ReplyClaim(Budget, Store.Batch, Store.Session);
        Store.Resp(range.Split(' ')).ShouldBeEmpty();
        Store.SendAs(TestStore.Connect(9), "EXISTS k\n").ShouldBe("1\n");
        Budget.Replies.UsedBytes.ShouldBeGreaterThan(500_000);
        Finish().ShouldStartWith("*200000\r\n");
        Budget.Replies.UsedBytes.ShouldBe(0);

        Budget.EndBurst(nowMs: 1);
        Store.Resp(range.Split(' ')).ShouldBeEmpty();
        var other = new Claim(Budget.Replies);
        Budget.Replies.TryOverdraw(other);
        other.Hold(1 << 20);
        (Finish(), Store.Session.SlowedBy, Budget.Replies.UsedBytes).ShouldBe(("", "memory", 1 << 20));
        other.Release();
        Budget.EndBurst(nowMs: 2);

        Finish().ShouldStartWith("*200000\r\n");
    }

    [Fact]
    public void A_rule_ends_with_its_destination_and_never_writes_a_new_key_of_that_name()
    {
        Ask("TS.CREATE k; TS.CREATE d; TS.CREATERULE k d AGGREGATION sum 10; TS.ADD k 1 1; DEL d; TS.CREATE d");

        Ask("TS.ADD k 20 1; TS.GET d; TS.CREATERULE k d AGGREGATION max 10").ShouldBe(":20 *0 +OK");
    }

    [Fact]
    public void An_addition_drops_a_rule_whose_destination_is_gone_so_that_its_old_dump_receives_nothing()
    {
        Ask("TS.CREATE k; TS.CREATE d; TS.CREATERULE k d AGGREGATION sum 10");
        var old = Dump("d");
        Ask("DEL d; TS.ADD k 1 1");

        Restore("d", old).ShouldBe("+OK");

        Ask("TS.MADD k 20 1 k 40 1; TS.GET d LATEST").ShouldBe("*2 :20 :40 *0");
    }

    [Theory]
    [InlineData("TS.RANGE")]
    [InlineData("TS.REVRANGE")]
    public void A_gap_with_more_rows_than_a_reply_holds_is_refused_in_the_first_slice(string command)
    {
        var range = $"{command} k - + AGGREGATION twa 1 EMPTY";
        Ask("TS.ADD k 0 1; TS.ADD k 1000000000000 1");

        Store.Resp(range.Split(' ')).ShouldStartWith("-ERR reply exceeds kv.limits.reply");
        Ask($"MULTI; {range}; EXEC").ShouldContain("-ERR reply exceeds kv.limits.reply");
        Ask($"{range} COUNT 3").ShouldStartWith("*3 ");
    }

    [Fact]
    public void Empty_weighted_buckets_follow_the_samples_that_a_filter_hides()
    {
        Ask("TS.CREATE k; TS.MADD k 0 0 k 20 20 k 40 0");

        Ask("TS.RANGE k - + FILTER_BY_VALUE 0 0 AGGREGATION twa 10 EMPTY").ShouldContain(":10 +15 *2 :20 +0 *2 :30 +5");
    }

    [Fact]
    public void Additions_whose_rules_would_write_too_much_are_refused_whole()
    {
        Ask("TS.CREATE k");
        foreach (var destination in Enumerable.Range(0, 8).Select(static i => new string('d', 50_000) + i))
            Ask($"TS.CREATE {destination}; TS.CREATERULE k {destination} AGGREGATION sum 10").ShouldBe("+OK +OK");

        Ask($"TS.MADD {string.Join(' ', Enumerable.Range(0, 1_000).Select(static i => $"k {i} 1"))}")
            .ShouldStartWith("-ERR each member repeats the key");
        Ask("TS.GET k; TS.MADD k 1 1 k 2 1").ShouldBe("*0 *2 :1 :2");
    }

    [Fact]
    public void Retention_keeps_a_correction_as_long_as_the_chunk_that_it_overrides()
    {
        Restore("k", BytesOf(Compressed));
        Ask("TS.ADD k 11 9 ON_DUPLICATE last; TS.ALTER k RETENTION 10; TS.ADD k 70002 1");

        Ask("TS.ALTER k RETENTION 0; TS.RANGE k 11 11").ShouldBe("+OK *1 *2 :11 +9");

        Ask("TS.ALTER k RETENTION 10; TS.ADD k 9000000 1; TS.ADD k 9000001 1");
        Ask("TS.ALTER k RETENTION 0; TS.RANGE k 11 11").ShouldBe("+OK *0");
    }

    [Fact]
    public void The_console_plots_at_most_so_many_points()
    {
        Ask("TS.CREATE k");
        Fill(1_001, static i => i);
        var info = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["firstTimestamp"] = "0",
            ["lastTimestamp"] = "1000000",
        };
        var command = new SeriesModule().View.Plot!(info, 100);

        Store.Resp([command[0], "k", .. command[1..]]).ShouldStartWith("*100\r\n");
    }

    private static byte[] BytesOf(string hex) => Convert.FromHexString(hex.ReplaceLineEndings(""));
}
