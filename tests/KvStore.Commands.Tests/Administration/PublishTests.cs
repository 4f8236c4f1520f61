using System.Buffers;
using System.Text;
using KvStore.Commands.Values;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Administration;

/// <summary>KVDATA MARK, STAGE and PUBLISH. Each character of a word is one byte.</summary>
public sealed class PublishTests : IDisposable
{
    private const string Nil = "$-1\r\n";

    private static readonly string List = Commands("DEL k", "RPUSH k a b", "RPUSH k c");

    private readonly TestStore _store = new();

    public PublishTests()
    {
        _store.ServerInfo.Data.Target = _store.Replica;
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_staged_key_is_out_of_sight_until_it_is_published()
    {
        Stage(List, from: 0, to: 20).ShouldBe("+OK\r\n");
        Stage(List, from: 20, to: List.Length).ShouldBe("+OK\r\n");
        Ask("DBSIZE").ShouldBe(":0\r\n");

        Ask("KVDATA PUBLISH k STAGE id ABSENT").ShouldStartWith("*2\r\n$3\r\n011\r\n");

        Ask("LLEN k").ShouldBe(":3\r\n");
        _store.Parts.Connections.Stages.Bytes.ShouldBe(0);
    }

    [Fact]
    public void A_key_that_a_client_creates_while_it_is_staged_is_kept()
    {
        Stage(List, from: 0, to: List.Length);
        Ask("SET k mine");

        Ask("KVDATA PUBLISH k STAGE id ABSENT").ShouldBe(Nil);

        Ask("GET k").ShouldBe("$4\r\nmine\r\n");
    }

    [Theory]
    [InlineData("HGET k f", false)]
    [InlineData("SET other v", false)]
    [InlineData("HSET k g v", true)]
    [InlineData("HDEL k f", true)]
    [InlineData("EXPIRE k 100", true)]
    [InlineData("HEXPIRE k 100 FIELDS 1 f", true)]
    [InlineData("DEL k", true)]
    [InlineData("FLUSHALL", true)]
    public void Any_write_to_the_key_after_the_mark_counts_as_a_change(string command, bool isChange)
    {
        Ask("FLUSHALL");
        Ask("HSET k e v f v");
        var mark = Ask("KVDATA MARK").Split("\r\n")[3];
        Ask(command);

        (Publish(List, "UNCHANGED", "another=1", mark) == Nil).ShouldBe(isChange);
    }

    [Fact]
    public void In_a_group_without_a_mark_every_key_has_changed()
    {
        Ask("SET k v");

        Publish(List, "UNCHANGED", $"another={ulong.MaxValue}").ShouldBe(Nil);
    }

    [Theory]
    [InlineData("INCR k", "-WRONGTYPE")]
    [InlineData("SET other v", "-ERR staged command 4 is not a write to this key alone")]
    [InlineData("RENAME k other", "-ERR staged command 4")]
    [InlineData("MOVE k 1", "-ERR staged command 4")]
    [InlineData("KVDATA IMPORT other v 0", "-ERR staged command 4")]
    [InlineData("KVDATA PUBLISH k STAGE id", "-ERR staged command 4")]
    [InlineData("FLUSHALL", "-ERR staged command 4")]
    [InlineData("GET k", "-ERR staged command 4")]
    [InlineData("RPUSH k", "-ERR staged command 4")]
    public void After_an_error_the_old_value_stays(string last, string error)
    {
        Ask("SET k old");

        Publish(List + Commands(last)).ShouldStartWith(error);

        Ask("GET k").ShouldBe("$3\r\nold\r\n");
        Ask("DBSIZE").ShouldBe(":1\r\n");
    }

    [Fact]
    public void Commands_that_are_cut_off_anywhere_write_nothing()
    {
        var command = Commands("RPUSH k a b");

        for (var length = 0; length < command.Length; length++)
            Publish(command[..length]).ShouldBe("-ERR the staged commands are malformed\r\n");

        Ask("DBSIZE").ShouldBe(":0\r\n");
    }

    [Theory]
    [InlineData("-rpush")]
    [InlineData("resetkeys ~other")]
    public void A_user_needs_the_permission_for_each_command_and_learns_nothing_without_it(string rules)
    {
        Ask("SET k old");
        Ask($"ACL SETUSER default {rules}");

        Publish(List, "ABSENT").ShouldStartWith("-NOPERM");
    }

    [Theory]
    [InlineData("stage")]
    [InlineData("publish")]
    public void A_user_who_could_not_publish_gets_no_mark(string step)
    {
        Ask($"ACL SETUSER default -kvdata|{step}");

        Ask("KVDATA MARK").ShouldStartWith("-NOPERM");
    }

    [Fact]
    public void A_key_whose_deadline_has_passed_replaces_nothing()
    {
        Ask("SET k old");

        Publish(List, "PXAT", $"{TestStore.StartMs}").ShouldContain("deadline has passed");

        Ask("GET k").ShouldBe("$3\r\nold\r\n");
    }

    [Fact]
    public void In_a_cache_the_next_key_waits_for_the_eviction()
    {
        var (limitBytes, value) = (_store.Replica.Data.MemoryBytes + 1_000_000, new byte[4_000]);
        for (var i = 0; i < 5_000; i++)
            _store.Replica.Writes.Set(Encoding.ASCII.GetBytes($"{i}"), value);
        _store.Replica.Administration.ChangeMemoryLimit(limitBytes, EvictionPolicy.AllKeysRandom);

        Publish(List).ShouldStartWith("*2");
        Publish(List).ShouldBeEmpty();

        _store.IsSuspended.ShouldBeTrue();
    }

    [Fact]
    public void The_name_selects_the_database_for_its_commands_only()
    {
        var name = Encoding.Latin1.GetString(new StorageKey(2, "k"u8).ToArray());

        _store.Resp("KVDATA", "PUBLISH", name, "COMMANDS", List);

        _store.Send("EXISTS k\r\nSELECT 2\r\nEXISTS k\r\n").Where(char.IsDigit).ShouldBe("01");
    }

    [Fact]
    public void An_incomplete_or_another_stage_is_not_published()
    {
        Stage(List, from: 0, to: 20);

        Stage(List, from: 21, to: List.Length).ShouldStartWith("-TRYAGAIN");
        Ask("KVDATA PUBLISH k STAGE id").ShouldStartWith("-TRYAGAIN");
        Stage(List, from: 10, to: List.Length).ShouldBe("+OK\r\n");
        Ask("KVDATA PUBLISH k STAGE other").ShouldStartWith("-TRYAGAIN");
        Ask("DBSIZE").ShouldBe(":0\r\n");
    }

    [Fact]
    public void An_abandoned_stage_goes_with_its_connection_or_when_another_needs_its_room()
    {
        var (limit, other) = (Ask("KVDATA MARK").Split("\r\n")[4][1..], TestStore.Connect(2));
        _store.SendAs(other, TestStore.Encode("KVDATA", "STAGE", "k", "id", limit, "0", "x"));
        other.IsRemembered.ShouldBeTrue();

        Stage(List, from: 0, to: 20).ShouldStartWith("-TRYAGAIN");
        _store.Replica.Advance(TestStore.StartMs + 11_000);
        Stage(List, from: 0, to: 20).ShouldBe("+OK\r\n");
        _store.Parts.Connections.Stages.Bytes.ShouldBe(List.Length);
        _store.Parts.Connections.End(_store.Session);

        _store.Parts.Connections.Stages.Bytes.ShouldBe(0);
        Ask($"KVDATA STAGE k id {limit}0 0 x").ShouldContain("exceeds this node's limit");
    }

    [Fact]
    public void A_full_node_deletes_and_keeps_keys_but_replaces_none()
    {
        Ask($"SET k {new string('v', 5_000)}");
        _store.Replica.Administration.ChangeMemoryLimit(1, EvictionPolicy.NoEviction);

        Publish(List, "ABSENT").ShouldBe(Nil);
        Publish(List).ShouldStartWith("-OOM");
        Publish(Commands("KVDATA IMPORT k DELETED", "KVDATA IMPORT k v 0")).ShouldStartWith("-OOM");
        Ask("STRLEN k").ShouldBe(":5000\r\n");
        Publish(Commands("KVDATA IMPORT k DELETED")).ShouldStartWith("*2\r\n$1\r\n1\r\n");
    }

    [Fact]
    public void A_part_follows_only_the_one_before_it()
    {
        const long first = StagedCommands.UnfinishedMs;
        var part = Commands("RPUSH k d");
        Publish(List, "PXAT", $"{first}", "ABSENT");

        Publish(part, "PXAT", "0", "AFTER", $"{first + 1}").ShouldBe(Nil);
        Publish(List, "PXAT", $"{first}", "ABSENT").ShouldNotBe(Nil);
        Publish(part, "PXAT", "0", "AFTER", $"{first}").ShouldNotBe(Nil);
        Publish(part, "PXAT", "0", "AFTER", $"{first}").ShouldBe(Nil);

        (Ask("LLEN k"), Ask("TTL k")).ShouldBe((":4\r\n", ":-1\r\n"));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(3_000)]
    public void Members_that_are_imported_together_end_as_if_imported_in_turn(int count)
    {
        using var singly = new TestStore();
        singly.ServerInfo.Data.Target = singly.Replica;
        var random = new Random(count);
        var fields = Enumerable.Range(0, count).Select(i => (Name: $"f{random.Next(count)}", Value: $"{i}")).ToList();
        var (prefix, deadline) = (NameOf(""), $"{TestStore.StartMs + 5_000}");
        foreach (var store in (TestStore[])[singly, _store])
            store.Send("SADD k other type\r\n");
        fields.ForEach(field => singly.Resp("KVDATA", "IMPORT", NameOf(field.Name), field.Value, deadline));

        var members = fields.SelectMany(static field => (string[])[field.Name, field.Value]);
        _store.Resp(["KVDATA", "IMPORT", prefix, "MEMBERS", deadline, .. members]).ShouldBe("+OK\r\n");

        string[][] reads = [["HLEN", "k"], ["PTTL", "k"], ["HMGET", "k", .. fields.Select(static f => f.Name)]];
        foreach (var read in reads)
            _store.Resp(read).ShouldBe(singly.Resp(read));

        static string NameOf(string field) => Encoding.Latin1.GetString(
            new StorageKey(0, "k"u8, KeyType.Hash, Encoding.Latin1.GetBytes(field)).ToArray());
    }

    private static string Commands(params string[] commands)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var words in commands.Select(static command => command.Split(' ')))
        {
            StagedCommands.WriteCount(bytes, words.Length);
            Array.ForEach(words, word => StagedCommands.WriteWord(bytes, Encoding.Latin1.GetBytes(word)));
        }
        return Encoding.Latin1.GetString(bytes.WrittenSpan);
    }

    private string Ask(string command) => _store.Resp(command.Split(' '));

    private string Stage(string commands, int from, int to) =>
        _store.Resp("KVDATA", "STAGE", "k", "id", $"{commands.Length}", $"{from}", commands[from..to]);

    private string Publish(string commands, params string[] options) =>
        _store.Resp(["KVDATA", "PUBLISH", "k", "COMMANDS", commands, .. options]);
}
