using System.Text;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.SortedSets;

/// <summary>The stored format, limits and dumps of sorted sets.</summary>
public sealed class SortedSetTests
{
    [Theory]
    [InlineData("-inf", "000FFFFFFFFFFFFF")]
    [InlineData("-1", "400FFFFFFFFFFFFF")]
    [InlineData("-0", "8000000000000000")]
    [InlineData("0", "8000000000000000")]
    [InlineData("1.5", "BFF8000000000000")]
    [InlineData("inf", "FFF0000000000000")]
    public void A_score_is_stored_in_bytes_that_sort(string score, string stored)
    {
        using var store = new TestStore();
        store.Resp("ZADD", "z", score, "m");

        SortedSetsOf(store).TryGet("z"u8, "m"u8, out var entry).ShouldBeTrue();
        Convert.ToHexString(entry.Value).ShouldBe(stored);
    }

    [Fact]
    public void Members_with_malformed_scores_can_be_listed_and_removed()
    {
        using var store = new TestStore();
        var sets = SortedSetsOf(store);
        sets.Set("z"u8, "empty"u8, []);
        sets.Set("z"u8, "short"u8, [0xBF, 0xF8]);
        sets.Set("z"u8, "long"u8, [0xC0, 0, 0, 0, 0, 0, 0, 0, 1]);
        sets.Set("z"u8, "nan"u8, [0xFF, 0xFF, 0, 0, 0, 0, 0, 0]);

        Lines(store, "ZRANGE z 0 -1 WITHSCORES").ShouldBe("empty -inf short -inf long 2 nan inf");
        Lines(store, "ZRANK z short\nZCOUNT z 1 2\nZREMRANGEBYRANK z 0 -1\nEXISTS z").ShouldBe("1 1 4 0");
    }

    [Fact]
    public void A_member_that_leaves_no_room_for_its_score_is_refused_before_any_write()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        var (fits, tooLong) = (new string('x', 92), new string('x', 93));
        const string refusal = "ERR member of 93 bytes exceeds the limit of 92 bytes";

        Lines(store, $"ZADD z 1 {fits}\nSADD s {tooLong}").ShouldBe("1 1");
        Lines(store, $"ZADD z 1 a 2 {tooLong}").ShouldBe(refusal);
        Lines(store, "ZUNIONSTORE z 2 z s").ShouldBe(refusal);
        Lines(store, "ZRANGE z 0 -1").ShouldBe(fits);
    }

    [Theory]
    [InlineData("ZPOPMIN z 200")]
    [InlineData("ZMPOP 1 z MAX COUNT 200")]
    [InlineData("ZRANGE z 0 -1 WITHSCORES")]
    [InlineData("ZUNION 1 z")]
    [InlineData("DUMP z")]
    public void A_reply_that_is_too_long_is_refused_and_takes_no_member(string command)
    {
        using var store = Filled(maxReplyBytes: 10_000);

        store.Resp(command.Split(' ')).ShouldBe("-ERR reply exceeds kv.limits.reply (10000 bytes)\r\n");
        Lines(store, "ZCARD z").ShouldBe("200");
    }

    [Theory]
    [InlineData("ZMPOP 1 z MAX COUNT 150")]
    [InlineData("ZREVRANGE z 0 -1 WITHSCORES")]
    [InlineData("ZUNION 1 z WITHSCORES")]
    public void A_reply_that_is_measured_first_is_the_same(string command)
    {
        using var measured = Filled(maxReplyBytes: 100_000);
        using var direct = Filled(maxReplyBytes: 100_000_000);

        measured.Resp(command.Split(' ')).ShouldBe(direct.Resp(command.Split(' ')));
    }

    [Fact]
    public void ZSCAN_returns_members_whose_scores_change_between_calls()
    {
        using var store = new TestStore();
        store.Resp(["ZADD", "z", .. Enumerable.Range(0, 1000).SelectMany(static i => (string[])[$"{i}", $"m{i}"])]);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var (cursor, calls) = ("0", 0);
        do
        {
            var reply = Lines(store, $"ZSCAN z {cursor} COUNT 50").Split(' ');
            cursor = reply[0];
            seen.UnionWith(reply.Where(static word => word.StartsWith('m')));
            // A scan in the order of scores would miss the members that move before its cursor.
            store.Resp("ZINCRBY", "z", "-5000", $"m{999 - calls++}");
        }
        while (cursor != "0");

        seen.Count.ShouldBe(1000);
        calls.ShouldBeGreaterThan(1);
    }

    // Each has the members a, b and 7 with the scores -inf, 0.1 and 300.
    [Theory]
    [InlineData(
        "Redis 7.0",
        "11c3242d162d0000000600816102842d696e660581620293302e3130e005000731140701c12c02ff 0a00 d9623905709c49f8")]
    [InlineData("Redis 8.8", "111d1d0000000600816102842d696e660581620283302e31040701c12c02ff 0e00 ac5d8d2ea1c58aec")]
    [InlineData("Valkey 9.1", "111d1d0000000600816102842d696e660581620283302e31040701c12c02ff 5000 112c9cc06ca4f969")]
    [InlineData(
        "Redis 7.0, skiplist",
        "0503c0070000000000c0724001629a9999999999b93f0161000000000000f0ff 0a00 413761724fc91bb3")]
    [InlineData("scores as text", "03 03 0161ff 016203302e31 c00703333030 0a00 db5044b067c7211e")]
    [InlineData(
        "ziplist",
        "0c22 22000000 1d000000 0600 000161 03042d696e66 060162 0303302e31 05f8 02c02c01 ff 0a00 00e61ca0984d7117")]
    public void Every_encoding_is_restored(string encoding, string payload)
    {
        using var store = new TestStore();

        Restore(store, payload).ShouldBe("+OK\r\n", encoding);
        Lines(store, "ZRANGE z 0 -1 WITHSCORES").ShouldBe("a -inf b 0.1 7 300");
    }

    [Theory]
    [InlineData("NaN", "05 01 0161 000000000000f87f 0a00 f0f929a906545927")]
    [InlineData("NaN as text", "03 01 0161 fd 0a00 d3936749eadf3ed5")]
    [InlineData("a short score", "05 01 0161 0000 0a00 7f36ceaf0079255b")]
    [InlineData("no members", "05 00 0a00 9552ef4c44fa7433")]
    [InlineData("a repeated member", "03 02 01610131 01610132 0a00 19d9f18d345b9af8")]
    [InlineData("no score", "110a 0a000000 0100 816102 ff 0a00 28f2049f926360e3")]
    [InlineData("a word as score", "110d 0d000000 0200 816102 817802 ff 0a00 78533f7a7223e799")]
    public void A_malformed_dump_is_refused(string fault, string payload)
    {
        using var store = new TestStore();

        Restore(store, payload).ShouldBe("-ERR Bad data format\r\n", fault);
    }

    private static string Restore(TestStore store, string hex)
    {
        var payload = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        return store.Resp("RESTORE", "z", "0", Encoding.Latin1.GetString(payload));
    }

    private static ICollections SortedSetsOf(TestStore store) =>
        new ReplicaViews(store.Replica).Databases[0].Collections(KeyType.SortedSet);

    private static TestStore Filled(int maxReplyBytes)
    {
        var store = new TestStore(RequestLimits.Default with { MaxReplyBytes = maxReplyBytes });
        store.Resp(["ZADD", "z", .. Enumerable.Range(0, 200).SelectMany(static i => (string[])[$"{i}", $"{i,100}"])]);
        return store;
    }

    private static string Lines(TestStore store, string commands) =>
        store.Send(commands + "\n").TrimEnd('\n').Replace('\n', ' ');
}
