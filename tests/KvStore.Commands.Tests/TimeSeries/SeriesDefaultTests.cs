using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.TimeSeries;

/// <summary>The keys and replies are those of Redis 8.8.</summary>
public sealed class SeriesDefaultTests : SeriesSpec
{
    [Theory]
    [InlineData("TS.CREATE k")]
    [InlineData("TS.ADD k 1 1")]
    [InlineData("TS.INCRBY k 1")]
    public void A_new_series_gets_the_defaults_and_keeps_them(string command)
    {
        Ask("CONFIG SET ts-retention-policy 77 ts-duplicate-policy LAST ts-chunk-size-bytes 128 "
            + "ts-ignore-max-time-diff 5 ts-ignore-max-val-diff 0.5").ShouldBe("+OK");
        Ask($"{command}; CONFIG SET ts-retention-policy 1; TS.ALTER k LABELS a b");

        var info = Ask("TS.INFO k");

        info.ShouldContain("+retentionTime :77 ");
        info.ShouldContain("+chunkSize :128 +chunkType +compressed +duplicatePolicy +last ");
        info.ShouldMatch(@"ignoreMaxTimeDiff :5 \+ignoreMaxValDiff .*0\.5$");
    }

    [Fact]
    public void The_options_of_a_command_override_the_defaults()
    {
        Ask("CONFIG SET ts-retention-policy 1000 ts-duplicate-policy last");

        Ask("TS.ADD k 1 1; TS.ADD k 5000 2; TS.ADD k 5000 3; TS.RANGE k - +").ShouldEndWith("*1 *2 :5000 +3");
        Ask("TS.ADD o 1 1 RETENTION 0 DUPLICATE_POLICY sum; TS.ADD o 5000 2; TS.ADD o 5000 3; TS.RANGE o - +")
            .ShouldEndWith("*2 *2 :1 +1 *2 :5000 +5");
    }

    [Fact]
    public void The_compaction_policy_gives_rules_to_a_series_that_a_sample_creates()
    {
        Ask("CONFIG SET ts-retention-policy 5 ts-encoding uncompressed ts-compaction-policy sum:10m:0;std.p:60s:1d:5m");

        Ask("TS.ADD k 1 1 LABELS a b; TS.MADD k 2 2 k 11 4 k 25 8; TS.CREATE plain; DBSIZE").ShouldEndWith(":4");

        Ask("TS.RANGE k_SUM_10 - +").ShouldBe("*2 *2 :0 +3 *2 :10 +4");
        Ask("TS.QUERYINDEX a=b aggregation=STD.P time_bucket=60000").ShouldEndWith(" k_STD.P_60000_5");
        Ask("TS.INFO k_STD.P_60000_5").ShouldMatch(@"retentionTime :86400000 .*\+uncompressed .*sourceKey \$1 k ");
        Ask("TS.INFO k").ShouldMatch(@"\+compressed .*k_SUM_10 :10 .*k_STD.P_60000_5 :60000 ");
    }

    [Fact]
    public void The_compaction_policy_leaves_an_existing_key_alone()
    {
        Ask("CONFIG SET ts-compaction-policy sum:10m:0;max:10m:0; SET k_SUM_10 mine");

        Ask("TS.INCRBY k 1 TIMESTAMP 1; TS.ADD k 11 1; GET k_SUM_10; TS.GET k_MAX_10")
            .ShouldBe(":1 :11 $4 mine *2 :0 +1");
    }

    [Fact]
    public void A_series_whose_compacted_one_would_exceed_a_limit_is_not_created()
    {
        Ask("CONFIG SET ts-compaction-policy sum:10m:0");

        Ask($"TS.ADD k 1 1 LABELS a {new string('v', 65_520)}").ShouldStartWith("-ERR TSDB: ts-compaction-policy adds");
        Ask($"TS.ADD {new string('k', RequestLimits.Default.MaxKeyBytes)} 1 1")
            .ShouldStartWith("-ERR TSDB: ts-compaction-policy would create a key that is longer");
        Ask("DBSIZE").ShouldBe(":0");
    }

    [Fact]
    public void A_rule_between_two_slots_makes_a_rebalance_ask_for_a_pin()
    {
        Ask("CONFIG SET ts-compaction-policy sum:10m:0; TS.ADD {tagged}:1 1 1; TS.ADD cpu:1 1 1");

        Store.Replica.Groups.Crossings.Uncovered(PinTable.None, Store.Replica.ElapsedMs)
            .ShouldHaveSingleItem().Prefix.ShouldBe("cpu:");
    }

    [Theory]
    [InlineData("ts-compaction-policy", "AVG:3600s:0m;;max:60s:48h:5m;", "avg:1h:0d;max:1M:2d:5m")]
    [InlineData("ts-ignore-max-val-diff", "0.5", "0.500000")]
    [InlineData("ts-ignore-max-val-diff", "1e-9", "1E-09")]
    [InlineData("bf-error-rate", "0.5", "0.25")]
    public void A_setting_is_shown_in_its_usual_form(string name, string given, string shown)
    {
        Ask($"CONFIG SET {name} {given}").ShouldBe("+OK");
        Ask($"CONFIG GET {name}").ShouldEndWith($" {shown}");
    }

    [Theory]
    [InlineData("ts-compaction-policy", "avg:1h")]
    [InlineData("ts-compaction-policy", "none:1h:0")]
    [InlineData("ts-compaction-policy", "avg:0:0")]
    [InlineData("ts-compaction-policy", "avg:10:0")]
    [InlineData("ts-compaction-policy", "avg:1h:0:0:0")]
    [InlineData("ts-compaction-policy", "avg:999999999999999d:0")]
    [InlineData("ts-duplicate-policy", "none")]
    [InlineData("ts-chunk-size-bytes", "50")]
    [InlineData("ts-ignore-max-val-diff", "-1")]
    [InlineData("bf-error-rate", "1")]
    public void An_invalid_setting_is_refused(string name, string value) =>
        Ask($"CONFIG SET {name} {value}").ShouldStartWith("-ERR CONFIG SET failed");
}
