using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Tracking;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Keys;

/// <summary>Keys whose positions depend on the arguments, and keys of subcommands.</summary>
public sealed class MovableKeyTests : IDisposable
{
    private readonly TestStore _store = new(RequestLimits.Default with { MaxKeyBytes = 10 });

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("ZUNIONSTORE d 2 a b WEIGHTS 1 2", "d OW update a RO access b RO access")]
    [InlineData("BLMPOP 0 2 a b LEFT", "a RW access delete b RW access delete")]
    [InlineData("SINTERCARD 1 a LIMIT 1", "a RO access")]
    [InlineData("SORT a", "a RO access")]
    [InlineData("SORT a STORE x BY store STORE d", "a RO access d OW update")]
    [InlineData("XREAD COUNT 1 STREAMS a b 0 0", "a RO access b RO access")]
    [InlineData("XREADGROUP GROUP streams streams STREAMS a >", "a RO access")]
    [InlineData("ZUNION 2 a", "ERR Invalid arguments specified for command")]
    public void COMMAND_finds_the_keys_and_their_access(string command, string expected)
    {
        var reply = RespValue.Read(new StringReader(_store.Send($"COMMAND GETKEYSANDFLAGS {command}\r\n")));
        string.Join(' ', reply.Texts).ShouldBe(expected);
    }

    [Theory]
    [InlineData("ZUNIONSTORE w 2 r rw", true)]
    [InlineData("ZUNIONSTORE r 1 r", false)]
    [InlineData("ZUNIONSTORE w 2 r w", false)]
    [InlineData("ZINTERCARD 2 r other", false)]
    [InlineData("LMPOP 1 rw LEFT", true)]
    [InlineData("LMPOP 2 rw w LEFT", false)]
    [InlineData("SORT r STORE w", true)]
    [InlineData("SORT r STORE w STORE r", false)]
    [InlineData("XREAD STREAMS r 0", true)]
    [InlineData("XREAD STREAMS r other 0 0", false)]
    [InlineData("XREADGROUP GROUP streams r STREAMS other >", false)]
    [InlineData("XGROUP CREATE r g $ MKSTREAM", false)]
    public void A_user_needs_the_right_access_to_each_key(string command, bool isAllowed)
    {
        _store.Send("ACL SETUSER u on nopass +@all %R~r %W~w ~rw\nAUTH u x\n").ShouldBe("OK\nOK\n");
        _store.Send(command + "\r\n").StartsWith("-NOPERM", StringComparison.Ordinal).ShouldBe(!isAllowed);
    }

    [Theory]
    [InlineData("+@list", "BLMPOP 1 1 k LEFT", "SADD k m")]
    [InlineData("+@sortedset", "ZADD k 1 m", "XADD k * f v")]
    [InlineData("+@write", "XGROUP DESTROY k g", "XLEN k")]
    [InlineData("+@all -@dangerous", "SPOP k", "SORT k")]
    [InlineData("+@all -@blocking", "LPOP k", "BLPOP k 1")]
    public void Categories_cover_the_commands_of_the_collections(string rules, string allowed, string refused)
    {
        _store.Send($"ACL SETUSER u ~* {rules}\nACL DRYRUN u {allowed}\n").ShouldBe("OK\nOK\n");
        _store.Send($"ACL DRYRUN u {refused}\n").ShouldContain("no permissions");
    }

    [Theory]
    [InlineData("SORT list STORE eleven-long")]
    [InlineData("XGROUP CREATE eleven-long g $ MKSTREAM")]
    public void A_key_beyond_the_limit_is_not_created(string command)
    {
        _store.Send("RPUSH list 1\n");
        _store.Send(command + "\n").ShouldContain("key of 11 bytes exceeds kv.limits.key");
        _store.Send("DBSIZE\n").ShouldBe("1\n");
    }

    [Theory]
    [InlineData("ZUNION 2 a b", "ZADD b 1 m")]
    [InlineData("XREAD STREAMS a b 0 0", "XADD b * f v")]
    public void A_read_counts_and_tracks_its_keys(string read, string write)
    {
        _store.Send($"HELLO 3\r\nCLIENT TRACKING ON\r\n{read}\r\n");
        _store.Parts.Statistics.Counters.Misses.ShouldBe(2);
        _store.SendAs(TestStore.Connect(4), write + "\n");
        ((TestPushes)_store.Session.Pushes!).Take().ShouldBe(TrackingFixture.Invalidate("b"));
    }

    [Theory]
    [InlineData("SADD k", true)]
    [InlineData("HSET k", false)]
    public void A_transaction_counts_a_record_for_each_member(string command, bool isRefused)
    {
        using var store = new TestStore(new RequestLimits { MaxTransactionBytes = 5_000 });
        store.Send($"MULTI\n{command} {string.Join(' ', Enumerable.Range(0, 100))}\n")
            .Contains("exceeds the limit", StringComparison.Ordinal).ShouldBe(isRefused);
    }
}
