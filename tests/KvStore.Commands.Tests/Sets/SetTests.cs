using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Sets;

/// <summary>What the differential test cannot compare: order, randomness, limits, and foreign payloads.</summary>
public sealed class SetTests
{
    [Theory]
    [InlineData("SMEMBERS s", "-5 2 10")]
    [InlineData("SRANDMEMBER s 3", "-5 2 10")]
    [InlineData("SPOP s 9", "-5 2 10")]
    [InlineData("SSCAN s 0 COUNT 1", "0 -5 2 10")]
    [InlineData("SINTER mixed s", "-5 2 10")]
    [InlineData("SUNION s none", "-5 2 10")]
    [InlineData("SDIFF mixed word", "-5 2 10")]
    public void A_small_set_of_integers_is_listed_in_ascending_order(string command, string expected)
    {
        using var store = new TestStore();
        store.Send("SADD s 10 -5 2\nSADD mixed 10 x 2 -5\nSADD word x\n");
        string.Join(' ', Lines(store, command)).ShouldBe(expected);
    }

    [Theory]
    [InlineData(512, "0", "intset")]
    [InlineData(513, "0", "hashtable")]
    [InlineData(2, "01", "listpack")]
    [InlineData(128, "01", "hashtable")]
    public void The_encoding_is_intset_for_up_to_512_integers(int count, string extra, string encoding)
    {
        using var store = Filled(count, prefix: "");
        store.Resp("SADD", "s", extra);
        Lines(store, "OBJECT ENCODING s").ShouldBe([encoding]);
    }

    [Fact]
    public void Popping_returns_each_member_once_and_then_removes_the_key()
    {
        using var store = Filled(30);
        store.Resp("HELLO", "3");
        store.Resp("SPOP", "s", "0").ShouldBe("~0\r\n");
        store.Resp("SPOP", "s", "2").ShouldStartWith("~2\r\n");
        var popped = ((string[])["SPOP s", "SPOP s 7", "SPOP s 100"]).Select(line => Lines(store, line)).ToList();
        popped.Select(static members => members.Length).ShouldBe([1, 7, 20]);
        popped.SelectMany(static members => members).ShouldBeUnique();
        Lines(store, "EXISTS s").ShouldBe(["0"]);
    }

    [Theory]
    [InlineData("SRANDMEMBER s", 1)]
    [InlineData("SRANDMEMBER s 4", 4)]
    [InlineData("SRANDMEMBER s -4", 4)]
    public void Every_member_is_sampled_about_equally_often(string command, int perCall)
    {
        using var store = Filled(10);
        var counts = Enumerable.Range(0, 2000 / perCall).SelectMany(_ => Lines(store, command))
            .CountBy(static member => member, StringComparer.Ordinal).ToList();
        counts.Count.ShouldBe(10);
        counts.ShouldAllBe(static pair => pair.Value > 150 && pair.Value < 250);
    }

    [Fact]
    public void A_scan_returns_every_member_that_stays_while_others_come_and_go()
    {
        using var store = Filled(2000);
        var (cursor, calls) = ("0", 0);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        do
        {
            var lines = Lines(store, $"SSCAN s {cursor} COUNT 50");
            cursor = lines[0];
            seen.UnionWith(lines.Skip(1));
            store.Resp(["SADD", "s", .. Enumerable.Range(0, 60).Select(i => $"new{calls}-{i}")]);
            store.Resp("SREM", "s", $"m{calls}", $"m{1999 - calls}");
            calls++;
        }
        while (cursor != "0");
        // The set grows faster than it is scanned, and the scan ends all the same.
        calls.ShouldBeInRange(30, 70);
        Enumerable.Range(calls, 2000 - (2 * calls)).ShouldAllBe(i => seen.Contains($"m{i}"));
    }

    [Theory]
    [InlineData("SMEMBERS s")]
    [InlineData("SUNION s s")]
    [InlineData("SPOP s 150")]
    [InlineData("SRANDMEMBER s -9223372036854775807")]
    [InlineData("DUMP s")]
    public void A_reply_that_is_too_long_is_refused_and_removes_nothing(string command)
    {
        using var store = Filled(200, new string('m', 1000), RequestLimits.Default with { MaxReplyBytes = 100_000 });
        Lines(store, command).ShouldBe(["ERR reply exceeds kv.limits.reply (100000 bytes)"]);
        Lines(store, "SCARD s").ShouldBe(["200"]);
    }

    // From Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0.
    [Theory]
    [InlineData("0b0e0200000003000000feff01002c010a005b0aa862f794600a", "-2 1 300")]
    [InlineData("0203c00702797901780a00ab8e5df2de9c9208", "7 x yy")]
    [InlineData("0b0c0400000001000000701101000e002b5c66bedd34e354", "70000")]
    [InlineData("1410100000000300817802070182797903ff0e00f9d798a8fe993d4f", "7 x yy")]
    [InlineData("0b180800000002000000010000000000000000f2052a0100000050009bdf6bfb7955d208", "1 5000000000")]
    [InlineData("1410100000000300817802070182797903ff500044a6894633f84eca", "7 x yy")]
    public void Payloads_of_Redis_and_Valkey_are_restored(string hex, string members)
    {
        using var store = new TestStore();
        Restore(store, hex).ShouldBe("+OK\r\n");
        Lines(store, "SMEMBERS s").ShouldBe(members.Split(' '), ignoreOrder: true);
    }

    [Theory]
    [InlineData("0b0c0200000002000000020001000a0099699f900a67a49f")] // Descending.
    [InlineData("0b0b03000000010000000100000a00c6cf8e6f205a5f1e")] // Three bytes wide.
    [InlineData("0b0a02000000ffffff7f01000a00fc87c01afada3c26")] // The count exceeds the content.
    [InlineData("0b0802000000000000000a005a433b1d95db8d39")] // Empty.
    [InlineData("0b030200000a00cdfd024e38c50f70")] // A truncated header.
    [InlineData("0202016101610a0057be762fc2d6523a")] // A repeated member.
    [InlineData("0281ffffffffffffffff01610a00c2be3ba898397e7c")] // The count exceeds the content.
    [InlineData("14030102030a00e357b04bbdf11395")] // Not a listpack.
    public void A_malformed_payload_with_a_right_checksum_is_refused(string hex)
    {
        using var store = new TestStore();
        Restore(store, hex).ShouldBe("-ERR Bad data format\r\n");
    }

    private static string Restore(TestStore store, string hex) =>
        store.Resp("RESTORE", "s", "0", Encoding.Latin1.GetString(Convert.FromHexString(hex)));

    private static TestStore Filled(int count, string prefix = "m", RequestLimits? limits = null)
    {
        var store = new TestStore(limits);
        store.Resp(["SADD", "s", .. Enumerable.Range(0, count).Select(i => $"{prefix}{i}")]);
        return store;
    }

    private static string[] Lines(TestStore store, string command) =>
        store.Send(command + "\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
