using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Tests.Administration;

public sealed class ConflictTests
{
    private const ulong Mine = (ulong)TestStore.StartMs << 16;

    private readonly TestStore _store = new();

    [Fact]
    public void Without_a_conflict_there_is_nothing_to_show() => _store.Resp("CONFLICTS").ShouldBe("*0\r\n");

    [Fact]
    public void A_conflict_is_a_line_of_text_the_newest_first()
    {
        Lose("my key", 1);
        Lose("k", 2);
        _store.Send("CONFLICTS\n").ShouldBe(
            "2026-11-18T11:06:40.000Z conflict other over node k\n2026-11-18T11:06:40.000Z conflict other over node \"my key\"\n\n");
        _store.Send("CONFLICTS 1\n").ShouldBe("2026-11-18T11:06:40.000Z conflict other over node k\n\n");
    }

    [Fact]
    public void A_conflict_is_a_map_in_RESP()
    {
        Lose("k", 1);
        _store.Resp("HELLO", "3");
        _store.Resp("conflicts").ShouldBe(
            "*1\r\n%16\r\n$3\r\nkey\r\n$1\r\nk\r\n$5\r\nfield\r\n_\r\n$8\r\ndatabase\r\n:0\r\n$3\r\ncut\r\n#f\r\n$6\r\nwinner\r\n$5\r\nother\r\n$14\r\nwinner-version\r\n$20\r\n1795000000000.100@ab\r\n"
            + "$5\r\nloser\r\n$4\r\nnode\r\n$13\r\nloser-version\r\n$17\r\n1795000000000.2@7\r\n$5\r\nat-ms\r\n:1795000000000\r\n$8\r\npossible\r\n#f\r\n"
            + "$11\r\nwinner-kind\r\n$5\r\nvalue\r\n$12\r\nwinner-value\r\n$6\r\ntheirs\r\n$12\r\nwinner-bytes\r\n:6\r\n"
            + "$10\r\nloser-kind\r\n$5\r\nvalue\r\n$11\r\nloser-value\r\n$4\r\nmine\r\n$11\r\nloser-bytes\r\n:4\r\n");
    }

    [Fact]
    public void A_long_value_is_cut_between_characters()
    {
        Lose("k", 1, mine: new string('€', 100));
        _store.Resp("CONFLICTS").ShouldMatch(@"(?s)loser-value\r\n\$255\r\n.*loser-bytes\r\n:300\r\n$");
    }

    [Fact]
    public void A_user_sees_only_keys_and_values_that_they_may_read()
    {
        Lose("a1", 1);
        Lose("b1", 2);
        _store.Send("ACL SETUSER ann on nopass +conflicts +get %R~a* %W~b*\nACL SETUSER bob on nopass +conflicts ~*\n");
        _store.Send("AUTH ann x\n");
        _store.Resp("CONFLICTS", "1").ShouldMatch(@"(?s)^\*1\r\n.*a1.*theirs.*mine");
        _store.Send("CONFLICTS\n").ShouldNotContain("b1");
        _store.Send("AUTH bob x\n");
        var reply = _store.Resp("CONFLICTS");
        reply.ShouldMatch("(?s)b1.*hidden.*a1.*hidden");
        reply.ShouldNotMatch("theirs|mine");
    }

    [Fact]
    public void Only_selectors_that_allow_the_command_show_their_keys()
    {
        Lose("key-a", 1);
        Lose("key-b", 2);
        _store.Resp("ACL", "SETUSER", "ann", "on", "nopass", "(+conflicts ~key-a)", "(+set ~key-b)");
        _store.Send("AUTH ann x\n");

        _store.Resp("CONFLICTS").ShouldMatch(@"(?s)^\*1\r\n.*key-a");
    }

    [Theory]
    [InlineData("db=0", "*1")]
    [InlineData("db=1", "*0")]
    public void A_user_sees_only_the_conflicts_in_its_databases(string rule, string count)
    {
        Lose("k", 1);
        _store.Send($"ACL SETUSER default {rule}\n").ShouldBe("OK\n");

        _store.Resp("CONFLICTS").ShouldStartWith(count);
    }

    [Fact]
    public void A_count_that_is_none_is_refused_in_a_line()
    {
        _store.Send("CONFLICTS x\n").ShouldStartWith("ERR value is not an integer");
        _store.Send("CONFLICTS -1\n").ShouldStartWith("ERR value is out of range");
        _store.Send("CONFLICTS 1 2\n").ShouldStartWith("ERR wrong number of arguments");
    }

    /// <summary>A client writes here, and then comes what another node accepted without having seen that.</summary>
    private void Lose(string key, long number, string mine = "mine")
    {
        _store.Replica.MemberUp(_store.Replica.Member);
        _store.Replica.Tick();
        _store.Replica.Writes.Set(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(mine));
        _store.Replica.MemberUp("other#1");
        var other = new RegisteredReplica(
            new(0xab),
            "other",
            new(0xab),
            Mine,
            _store.Replica.Status.ReplicaId,
            Durable: false,
            Complete: true,
            Forgotten: false);
        _store.Replica.Receive(new RegistryUpdate(new(0xab), _store.Replica.Status.Registry.With(other)));
        var bytes = new byte[100];
        var length = new EntryRecord(
            RecordKind.Value,
            new VersionStamp(Mine + 90 + (10 * (ulong)number), new(0xab)),
            default,
            0,
            Encoding.UTF8.GetBytes(key),
            "theirs"u8).Write(bytes, new(0xab));
        _store.Replica.Receive(new Mutations(new(0xab), number, 1, bytes.AsMemory(0, length)));
    }
}
