namespace KvStore.Commands.Tests.Tracking;

/// <summary>BCAST: a connection is notified of every key with one of its prefixes.</summary>
public sealed class BroadcastTests : TrackingFixture
{
    [Fact]
    public void A_command_causes_one_message_for_each_prefix()
    {
        Send("CLIENT TRACKING ON BCAST PREFIX a PREFIX b", "GET c");
        Write("MSET a1 1 b1 1 c 1 a2 1");
        Pushes().ShouldBe(Invalidate("a1", "a2") + Invalidate("b1"));
        Write("SET a1 2");
        Pushes().ShouldBe(Invalidate("a1"));
        Send("CLIENT INFO").ShouldContain(" flags=tB ");
    }

    [Fact]
    public void A_collection_is_named_once_however_many_members_change()
    {
        Send("CLIENT TRACKING ON BCAST");
        Write("HSET h " + string.Join(' ', Enumerable.Range(0, 2000)));
        Pushes().ShouldBe(Invalidate("h"));
    }

    [Fact]
    public void A_write_of_many_keys_is_reported_in_several_messages()
    {
        var keys = Enumerable.Range(0, 300).Select(static i => $"k{i}").ToArray();
        Send("CLIENT TRACKING ON BCAST");
        Write($"MSET {string.Join(" 1 ", keys)} 1");
        Pushes().ShouldBe(Invalidate(keys[..256]) + Invalidate(keys[256..]));
    }

    [Fact]
    public void NOLOOP_skips_own_writes_but_not_FLUSHDB()
    {
        var other = Connect(5, "HELLO 3", "CLIENT TRACKING ON BCAST NOLOOP");
        Send("CLIENT TRACKING ON BCAST NOLOOP", "SET k 1");
        Pushes().ShouldBeEmpty();
        Pushes(other).ShouldBe(Invalidate("k"));
        Send("FLUSHDB");
        Pushes().ShouldBe(InvalidateAll);
    }

    [Fact]
    public void The_number_and_size_of_prefixes_are_limited()
    {
        const string refusal = "-ERR a client may track at most 256 prefixes of 65536 bytes in total\r\n";
        Send("CLIENT TRACKING ON BCAST PREFIX " + new string('x', 65_537)).ShouldBe(refusal);
        Send("CLIENT TRACKING ON BCAST" + string.Concat(Enumerable.Range(0, 256).Select(static i => $" PREFIX {i}:")))
            .ShouldBe("+OK\r\n");
        Send("CLIENT TRACKING ON BCAST PREFIX more").ShouldBe(refusal);
    }
}
