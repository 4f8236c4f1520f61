using System.Text;

namespace KvStore.Commands.Tests.Transfers;

/// <summary>Payloads in hexadecimal. Those with the name of a server were dumped by it.</summary>
public sealed class RestoreVersionTests : IDisposable
{
    // HSET h a <16,378 times x> b 1 c 2, with hash-max-listpack-value raised.
    private const string BoundaryOfRedis7 =
        "10c340dc80000040160e164000000600816102f0fa3f000078e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
        + "e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0"
        + "ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff"
        + "00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
        + "e0ff00e000000d00ffff81620201018163020201ff0a008402bf788e59dadd";

    private const string BoundaryOfValkey9 =
        "10c340db80000040150e154000000600816102f0fa3f000078e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
        + "e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0"
        + "ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff"
        + "00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
        + "e0ff00e000000c7fff81620201018163020201ff500012738b2b9226c4d0";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("Redis 8.8.0", "0001760e00e35316cd4a0b9ebf")]
    [InlineData("Valkey 9.1.0", "00017650005e220723876aed3a")]
    public void A_string_of_a_later_version_is_restored(string server, string payload)
    {
        Restore(Convert.FromHexString(payload)).ShouldBe("+OK\r\n", server);
        _store.Send("GET k\n").ShouldBe("v\n");
    }

    [Theory]
    [InlineData("Redis 8.8.0", "10121200000004008161020101816202817802ff0e000a5c94148ae4116e")]
    [InlineData("Redis 8.8.0", "0402016201780161c0010e0079400cf0f3c4998a")]
    [InlineData(
        "Redis 8.8.0, after HPERSIST",
        "1901c8a3f9b901000016160000000600816202817802000181610201010001ff0e009af1d41916e55882")]
    [InlineData("Valkey 9.1.0", "10121200000004008161020101816202817802ff5000b72d85fa478562eb")]
    [InlineData("Valkey 9.1.0", "04020161c001016201785000751cc5e430c90cb3")]
    public void A_hash_of_a_later_version_is_restored(string server, string payload)
    {
        Restore(Convert.FromHexString(payload)).ShouldBe("+OK\r\n", server);
        _store.Send("HLEN k\nHMGET k a b\n").ShouldBe("2\n1\nx\n\n");
    }

    [Theory]
    [InlineData(BoundaryOfRedis7)]
    [InlineData(BoundaryOfValkey9)]
    public void Fields_after_an_element_of_16383_bytes_are_restored(string payload)
    {
        Restore(Convert.FromHexString(payload)).ShouldBe("+OK\r\n");
        _store.Send("HSTRLEN k a\nHMGET k b c\n").ShouldBe("16378\n1\n2\n\n");
    }

    [Theory]
    [InlineData(
        "Redis 8.8.0",
        "1900c8a3f9b90100001e1e00000006008161020101f400c8a3f9b9010000098162028178020001ff0e00484eeb9f9a48e8f6",
        1898268837888)]
    [InlineData("Redis 8.8.0", "1802c8a3f9b9010000020001620178010161c0010e0062a5aeb3cc70ab67", 1898268837890)]
    [InlineData(
        "Valkey 9.1.0",
        "16020161c0011bc8a3f9b901000001620178ffffffffffffffff5000ef28c3a033587332",
        1898268837915)]
    public void Fields_are_restored_with_their_deadlines(string server, string payload, long deadlineMs)
    {
        Restore(Convert.FromHexString(payload)).ShouldBe("+OK\r\n", server);
        _store.Resp("HPEXPIRETIME", "k", "FIELDS", "2", "a", "b").ShouldBe($"*2\r\n:{deadlineMs}\r\n:-1\r\n");
    }

    [Theory]
    [InlineData("100c 0c000000 0200 816102 0101 ff 0a00 84a693e8aa17e4db", "+OK")]
    [InlineData("100c 0c000000 ffff 816102 0101 ff 0a00 0f46a386ef7b0add", "+OK")]
    [InlineData("100c 0d000000 0200 816102 0101 ff 0a00 bd137cf48be66c80", "-ERR Bad data format")]
    [InlineData("100c 0c000000 0400 816102 0101 ff 0a00 91852c787f515147", "-ERR Bad data format")]
    [InlineData("100c 0c000000 0200 816103 0101 ff 0a00 d035887b23047938", "-ERR Bad data format")]
    [InlineData("100d 0d000000 0200 816102 0101 ff 00 0a00 2123ec5308b8e8b3", "-ERR Bad data format")]
    [InlineData("100c 0c000000 0200 816102 0101 ff 00 0a00 37a84ee3b4138d3c", "-ERR Bad data format")]
    [InlineData("0d10 10000000 0d000000 0200 000161 03f2 ff 0a00 305a75936980de3e", "+OK")]
    [InlineData("0d10 10000000 0d000000 0400 000161 03f2 ff 0a00 2579ca03bcc66ba2", "-ERR Bad data format")]
    [InlineData("0402 0161 0131 0161 0132 0a00 aaba8413eda6d58a", "-ERR Bad data format")]
    [InlineData("630161 0a00 53c0fbdfbab5ae06", "-ERR Bad data format: the value is of RDB type 99,")]
    public void Sizes_counts_and_names_must_be_consistent(string payload, string reply) =>
        Restore(Convert.FromHexString(payload.Replace(" ", "", StringComparison.Ordinal))).ShouldStartWith(reply);

    private string Restore(byte[] payload) =>
        _store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(payload), "REPLACE");
}
