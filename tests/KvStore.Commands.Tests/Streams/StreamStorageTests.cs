using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.Streams;

/// <summary>The writes, limits and clock of one node's streams.</summary>
public sealed class StreamStorageTests : IDisposable
{
    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("XADD new * f v", 1)]
    [InlineData("XADD s * f v", 1)]
    [InlineData("XADD s MAXLEN ~ 2 * f v", 1)]
    [InlineData("XADD s MAXLEN 2 * f v", 2)]
    [InlineData("XREADGROUP GROUP g c STREAMS s >", 0)]
    [InlineData("XREADGROUP GROUP g other STREAMS s >", 1)]
    [InlineData("XREADGROUP GROUP g c STREAMS s 2", 0)]
    [InlineData("XAUTOCLAIM s g other 60000 -", 1)]
    [InlineData("XAUTOCLAIM s g c 60000 -", 0)]
    [InlineData("XDEL s 7", 0)]
    [InlineData("XACK s g 1", 2)]
    public void A_command_writes_only_what_it_must(string command, int mutations)
    {
        _store.Words("XADD s 1 f v\nXADD s 2 f v\nXGROUP CREATE s g 0\nXREADGROUP GROUP g c STREAMS s >");
        _store.Replica.Advance(TestStore.StartMs + 99);
        var before = _store.Replica.Status.LastNumber;

        _store.Words(command).ShouldNotStartWith("ERR");

        (_store.Replica.Status.LastNumber - before).ShouldBe(mutations);
    }

    [Fact]
    public void Generated_ids_and_idle_times_follow_the_clock()
    {
        const long start = TestStore.StartMs;
        _store.Words("XADD s * f v\nXADD s * f v").ShouldBe($"{start}-0 {start}-1");
        _store.Words("XGROUP CREATE s g 0\nXREADGROUP GROUP g c COUNT 1 STREAMS s >");
        _store.Replica.Advance(start + 2_000);

        _store.Words("XADD s * f v").ShouldBe($"{start + 2_000}-0");
        _store.Words("XPENDING s g IDLE 2000 - + 9").ShouldBe($"{start}-0 c 2000 1");
        _store.Words("XAUTOCLAIM s g d 2001 - JUSTID").ShouldBe("0-0");
        _store.Words("XINFO CONSUMERS s g")
            .ShouldBe("name c pending 1 idle 2000 inactive 2000 name d pending 0 idle 0 inactive -1");
        _store.Words($"XREADGROUP GROUP g c STREAMS s {start}\nXINFO CONSUMERS s g")
            .ShouldContain("name c pending 1 idle 0 inactive 2000");
    }

    [Fact]
    public void A_sequence_number_does_not_overflow_into_the_next_millisecond()
    {
        _store.Words($"XADD s 1-{ulong.MaxValue} f v");

        _store.Words("XADD s 1-* f v").ShouldStartWith("ERR The ID specified in XADD is equal or smaller");
    }

    [Fact]
    public void Approximate_trimming_keeps_few_extra_entries_if_they_are_large()
    {
        for (var i = 0; i < 10; i++)
            _store.Resp("XADD", "s", "MAXLEN", "~", "3", "*", "f", new string('v', 5_000));

        _store.Words("XLEN s").ShouldBe("3");
    }

    [Fact]
    public void An_entry_and_a_group_record_must_fit_the_limit_of_a_value()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        var half = new string('x', 50);

        store.Words($"XADD s * {half} {half}")
            .ShouldBe("ERR stream entry of 136 bytes exceeds kv.limits.value (100 bytes)");
        store.Words($"XGROUP CREATE s {half} 0 MKSTREAM").ShouldStartWith("ERR consumer group record of 108 bytes");
        store.Words("EXISTS s\nXADD s 1 f v\nXGROUP CREATE s g 0").ShouldBe("0 1-0 OK");
        store.Words($"XREADGROUP GROUP g {half} STREAMS s >").ShouldStartWith("ERR consumer group record");
        store.Words($"XCLAIM s g {half} 0 1 FORCE").ShouldStartWith("ERR consumer group record");
    }

    [Fact]
    public void A_group_does_not_move_if_its_reply_is_too_long()
    {
        using var store = new TestStore(new RequestLimits { MaxReplyBytes = 10_000 });
        for (var i = 1; i <= 3; i++)
            store.Resp("XADD", "s", $"{i}", "f", new string('v', 4_000));
        store.Words("XGROUP CREATE s g 0");

        store.Resp("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">").ShouldStartWith("-ERR reply exceeds");

        store.Words("XREADGROUP GROUP g c COUNT 1 STREAMS s >").ShouldStartWith("s 1-0 f v");
    }

    [Theory]
    [InlineData("XREADGROUP GROUP g new STREAMS s t > >")]
    [InlineData("XREADGROUP GROUP g old STREAMS s t 0 0")]
    [InlineData("XCLAIM s g new 0 1 2 3 FORCE LASTID 3")]
    [InlineData("XAUTOCLAIM u g new 0 0")]
    public void No_group_changes_if_the_reply_for_all_streams_is_too_long(string command)
    {
        using var store = new TestStore(new RequestLimits { MaxReplyBytes = 10_000 });
        foreach (var key in "stu")
        {
            for (var i = 1; i <= 4; i++)
                store.Resp("XADD", $"{key}", $"{i}", "f", new string('v', 4_000));
            store.Words($"XGROUP CREATE {key} g 0\nXREADGROUP GROUP g old COUNT 2 STREAMS {key} >");
        }
        store.Words("XREADGROUP GROUP g old STREAMS u >");
        var writes = store.Replica.Status.LastNumber;

        store.Resp(command.Split(' ')).ShouldStartWith("-ERR reply exceeds");

        store.Replica.Status.LastNumber.ShouldBe(writes);
    }

    [Theory]
    [InlineData("XGROUP CREATE s NAME 0")]
    [InlineData("XGROUP CREATECONSUMER s g NAME")]
    [InlineData("XREADGROUP GROUP g NAME STREAMS s >")]
    [InlineData("XCLAIM s g NAME 0 1 FORCE")]
    [InlineData("XAUTOCLAIM s g NAME 0 0")]
    public void The_name_of_a_group_or_consumer_has_at_most_1024_bytes(string command)
    {
        _store.Words("XADD s 1 f v\nXGROUP CREATE s g 0");

        _store.Words(command.Replace("NAME", new string('n', 1_025), StringComparison.Ordinal))
            .ShouldBe("ERR the name of a group or consumer exceeds 1024 bytes");
        _store.Words(command.Replace("NAME", new string('n', 1_024), StringComparison.Ordinal)).ShouldNotContain("ERR");
    }

    [Fact]
    public void Missing_and_malformed_members_make_no_command_fail()
    {
        var streams = new ReplicaViews(_store.Replica).Databases[0].Collections(KeyType.Stream);
        for (var seed = TestSeed.Value; seed < TestSeed.Value + 100; seed++)
        {
            var random = new Random(seed);
            _store.Words("DEL s\nXADD s 1 f v\nXADD s 2 f v\nXADD s 3 f v\nXDEL s 2\nXGROUP CREATE s g 0");
            _store.Words("XREADGROUP GROUP g c COUNT 1 STREAMS s >\nXCLAIM s g d 0 3 FORCE");
            for (var i = 0; i < 4; i++)
            {
                var members = streams.Members("s"u8);
                var member = members[random.Next(members.Count)];
                var (name, value) = (member.Name.ToArray(), member.Value.ToArray());
                if (random.Next(2) == 0)
                    streams.Delete("s"u8, name);
                streams.Set("s"u8, Damage(name, random), Damage(value, random));
            }

            _store.Words(StreamReplicaTests.EveryCommand);

            _store.ServerInfo.Failures.ShouldBeEmpty($"seed {seed}");
        }
    }

    private static byte[] Damage(byte[] bytes, Random random) => random.Next(3) switch
    {
        0 => bytes,
        1 => bytes[..random.Next(bytes.Length + 1)],
        _ => [.. bytes[..random.Next(bytes.Length + 1)], .. random.GetItems<byte>([0, 1, 0x7F, 0xFF], 20)],
    };
}
