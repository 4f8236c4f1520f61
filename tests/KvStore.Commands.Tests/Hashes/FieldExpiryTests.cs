using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Hashes;

/// <summary>Deadlines of fields as time passes, and wherever a hash is copied.</summary>
public sealed class FieldExpiryTests
{
    [Theory]
    [InlineData("one")]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void Fields_and_their_key_have_independent_deadlines(string level)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        var client = nodes.Connect("n3");
        client.Lines($"CONSISTENCY {level}", "HSETEX h EX 2 FIELDS 3 a 1 b 2 c 3", "TTL h").ShouldBe("OK 1 -1");
        // A round writes the members again if the key is about to expire.
        client.Lines("EXPIRE h 3", "EXPIRE h 100", "HEXPIRE h 10 FIELDS 1 b", "HINCRBY h c 1");
        client.Lines("HTTL h FIELDS 3 a b c").ShouldBe("2 10 2");

        nodes.Run(4_000);
        client.Lines("HLEN h", "HGETALL h").ShouldBe("1 b 2");
        nodes.Run(7_000);
        client.Lines("DBSIZE", "HSET h a 1", "TTL h", "HTTL h FIELDS 1 a").ShouldBe("0 1 -1 -1");
        nodes.Run(5_000);
        nodes.Net.CheckIdentical();
    }

    [Theory]
    [InlineData("HGETEX h PERSIST FIELDS 1", "wrong number of arguments")]
    [InlineData("HGETEX h PERSIST FIELDS 0", "invalid number of fields")]
    [InlineData("HGETEX h EX 1 FIELDS", "wrong number of arguments for 'hgetex' command")]
    [InlineData("HSETEX h FNX KEEPTTL FIELDS 1", "wrong number of arguments")]
    [InlineData("HSETEX h FNX KEEPTTL FIELDS x", "invalid number of fields")]
    [InlineData("HSETEX h FNX EX 1 FIELDS", "wrong number of arguments for 'hsetex' command")]
    public void A_command_that_ends_before_its_first_field_gets_the_error_of_Redis(string command, string error)
    {
        using var store = new TestStore();

        store.Resp(command.Split(' ')).ShouldBe($"-ERR {error}\r\n");
    }

    [Fact]
    public void A_command_expires_only_the_due_fields_of_a_large_hash()
    {
        const int Fields = 5_000;
        using var store = new TestStore();
        for (var i = 0; i < Fields; i++)
            store.Send($"HSETEX h PX {1 + (i * 7 % Fields)} FIELDS 1 field:{i} v\n");
        for (var passed = 1; passed <= Fields; passed++)
        {
            store.Replica.Advance(TestStore.StartMs + passed);
            store.Resp("HLEN", "h").ShouldBe($":{Fields - passed}\r\n");
        }
    }

    [Theory]
    [InlineData("HPERSIST h", "-1")]
    [InlineData("HEXPIREAT h 5000000000", "5000000000")]
    public void By_default_a_write_that_keeps_the_deadline_keeps_a_renewal_that_its_node_lacks(
        string renewal, string deadline)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        var (renewer, writer) = (nodes.Connect("n2"), nodes.Connect("n3"));
        writer.Lines("HSETEX h EXAT 4000000000 FIELDS 2 a 1 b 1");
        nodes.Delays = (to, message) => to == nodes["n3"].Replica && message is Mutations;
        renewer.Lines($"{renewal} FIELDS 2 a b").ShouldBe("1 1");

        writer.Begin("HINCRBY h a 1", "HSETEX h KEEPTTL FIELDS 1 b 2");
        nodes.Delays = static (_, _) => false;

        writer.AwaitLines().ShouldBe("2 1");
        nodes.Run(1_000);
        writer.Lines("HEXPIRETIME h FIELDS 2 a b").ShouldBe($"{deadline} {deadline}");
    }

    [Fact]
    public void The_events_of_an_expired_hash_survive_a_rollback()
    {
        using var store = new TestStore(RequestLimits.Default with { MaxReplyBytes = 5_000 });
        var listener = TestStore.Connect(9);
        store.Send($"HSETEX h PX 1 FIELDS 1 f v\nSET long {new string('v', 3_000)}\n");
        store.SendAs(listener, "SUBSCRIBE __keyspace@0__:h\n");
        store.Notify("KA");
        store.Replica.Advance(TestStore.StartMs + 1);

        store.Send("MULTI\nHSET h g v\nMGET long long\nEXEC\nEXISTS h\n").ShouldEndWith("\n0\n");

        ((TestPushes)listener.Pushes!).Take().TrimEnd().Split('\n').Select(static line => line.Split(' ')[^1])
            .ShouldBe(["hexpired", "del"]);
    }

    [Fact]
    public void Moves_between_databases_and_groups_keep_deadlines()
    {
        using var groups = new TestGroups();
        var (client, key) = (groups.Connect("g1-1"), groups.KeyOf("g1"));
        client.Lines($"HSET {key} a 1 b 2", $"HEXPIREAT {key} 4000000000 FIELDS 1 a", $"EXPIREAT {key} 5000000000");

        groups.Rebalance("g1");

        client.Lines($"MOVE {key} 1", "SWAPDB 0 1", $"EXPIRETIME {key}", $"HEXPIRETIME {key} FIELDS 2 a b")
            .ShouldBe("1 OK 5000000000 4000000000 -1");
    }

    [Fact]
    public void A_backup_has_a_field_and_its_deadline_in_one_record()
    {
        const string Name = "\u00ff\u00e0\u0001h\0\0\u0002\0\0\0\0\0f";
        using TestStore source = new(), target = new();
        source.Send($"HSETEX h PXAT {1L << 41} FIELDS 1 f v\nHSETEX h PX 1 FIELDS 1 expired v\n");
        source.Replica.Advance(TestStore.StartMs + 1);
        var saved = new Saved();
        for (var walk = new BackupWalk(source.Replica.Data, saved); !walk.IsOver;)
            walk.Step();

        saved.ShouldBe([(Name, "v", 0L)]);
        target.Resp("KVDATA", "IMPORT", Name[..8], "v", "0").ShouldStartWith("-ERR the deadline");
    }

    private sealed class Saved : List<(string, string, long)>, IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Add((Encoding.Latin1.GetString(key), Encoding.Latin1.GetString(entry.Value), entry.ExpiresAtMs));
    }
}
