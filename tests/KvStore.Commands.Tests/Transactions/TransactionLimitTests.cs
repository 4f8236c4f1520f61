using KvStore.Commands.Tests.Streams;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Transactions;

/// <summary>A limit that Redis does not have discards the whole transaction.</summary>
public sealed class TransactionLimitTests
{
    private const string Discarded = "EXECABORT Transaction discarded because of: ";
    private const string TooLong = "SETRANGE long 5000 x";

    private static readonly RequestLimits Limits =
        new() { MaxKeyBytes = 100, MaxValueBytes = 2_000, MaxReplyBytes = 64 * 1024 };

    public static TheoryData<string, string> Excesses => new()
    {
        { TooLong, "string exceeds" },
        { $"APPEND full {new string('v', 100)}", "string exceeds" },
        { "SETBIT bits 24000 1", "string exceeds" },
        { "BITFIELD bits SET u8 24000 1", "string exceeds" },
        { $"HSET h field {new string('v', 2_000)}", "field and value" },
        { $"RPUSH l {new string('v', 2_000)}", "element of" },
        { $"ZADD z 1 {new string('v', 2_000)}", "member of" },
        { $"XADD s * f {new string('v', 2_000)}", "stream entry" },
        { $"XGROUP CREATE s {new string('g', 1_025)} 0 MKSTREAM", "the name of a group" },
        { $"ZUNIONSTORE z 1 {new string('k', 101)}", "key of 101 bytes" },
        { $"PUBLISH {new string('c', 101)} m", "key of 101 bytes" },
        { $"KEYS {new string('p', 1_025)}", "pattern of" },
        { "MGET" + string.Concat(Enumerable.Repeat(" full", 100)), "reply exceeds" },
    };

    [Theory]
    [MemberData(nameof(Excesses))]
    public void No_command_is_applied_on_the_leader_or_through_a_follower(string command, string reason)
    {
        using var nodes = new TestNodes(limits: Limits);
        nodes.Lines(nodes.Leader, $"SET full {new string('v', 1_950)}", "SET a old");

        foreach (var node in (TestStore[])[nodes.Leader, nodes.Follower])
        {
            nodes.Lines(node, "MULTI", "SET a new", "SELECT 1", "SET b 1", "SELECT 0", command, "SET c 1", "EXEC")
                .ShouldContain(Discarded + reason);
            nodes.Lines(node, "GET a", "DBSIZE", "SELECT 1", "DBSIZE", "SELECT 0").ShouldBe("old 2 OK 0 OK");
        }
    }

    [Fact]
    public void An_error_that_Redis_has_too_affects_only_its_command()
    {
        using var store = new TestStore(Limits);

        store.Words("MULTI\nSET a x\nINCR a\nSET b 1\nEXEC\nDBSIZE").ShouldEndWith("out of range OK 2");
    }

    [Theory]
    [InlineData("CONFLICTS\nSET a 1", true)]
    [InlineData("SET a 1\nCONFLICTS", false)]
    public void An_operators_command_keeps_only_a_transaction_that_has_written(string commands, bool isDiscarded)
    {
        using var store = new TestStore(Limits);

        store.Send($"MULTI\n{commands}\nSET b 1\n{TooLong}\nEXEC\n").Contains(Discarded).ShouldBe(isDiscarded);

        store.Words("DBSIZE").ShouldBe(isDiscarded ? "0" : "2");
    }

    [Fact]
    public void The_connection_keeps_its_database()
    {
        using var store = new TestStore(Limits);

        store.Words($"SET a 1\nMULTI\nSELECT 1\n{TooLong}\nEXEC\nGET a").ShouldEndWith("(proto-max-bulk-len) 1");
    }

    [Theory]
    [InlineData("SET watched new")]
    [InlineData("FLUSHALL")]
    public void Nobody_hears_of_a_discarded_transaction(string write)
    {
        using var store = new TestStore(Limits);
        var (listener, watcher) = (TestStore.Connect(4), TestStore.Connect(5));
        store.Send("SET watched old\n");
        store.Notify("KEA");
        store.SendAs(listener, "PSUBSCRIBE *\n");
        store.SendAs(watcher, "WATCH watched\n");

        store.Send($"MULTI\nPUBLISH news 1\n{write}\n{TooLong}\nEXEC\n").ShouldContain(Discarded);

        ((TestPushes)listener.Pushes!).Take().ShouldBeEmpty();
        store.Channels.Forwarded.ShouldBeEmpty();
        store.SendAs(watcher, "MULTI\nGET watched\nEXEC\n").ShouldBe("OK\nQUEUED\nold\n\n");
    }

    [Fact]
    public void A_key_that_expires_during_a_discarded_transaction_is_announced()
    {
        using var store = new TestStore(Limits);
        var listener = TestStore.Connect(4);
        store.Send("SET brief v PX 10\n");
        store.Notify("EA");
        store.SendAs(listener, "PSUBSCRIBE *\n");
        store.Replica.Advance(TestStore.StartMs + 10);

        store.Send($"MULTI\nSET a 1\nGET brief\n{TooLong}\nEXEC\n").ShouldContain(Discarded);

        var heard = ((TestPushes)listener.Pushes!).Take();
        heard.ShouldContain(":expired");
        heard.ShouldNotContain(":set");
    }

    [Fact]
    public void A_blocked_client_gets_nothing_of_a_discarded_push()
    {
        using var store = new TestStore(Limits);
        store.Send("BLPOP jobs 0\n").ShouldBeEmpty();

        store.SendAs(TestStore.Connect(4), $"MULTI\nRPUSH jobs a\n{TooLong}\nEXEC\n").ShouldContain(Discarded);

        store.Session.Continuation!.IsOver.ShouldBeFalse();
        store.SendAs(TestStore.Connect(4), "RPUSH jobs b\n");
        store.Resume().ShouldStartWith("jobs\nb\n");
    }

    [Fact]
    public void Large_collections_and_those_that_have_expired_are_restored()
    {
        using var store = new TestStore(Limits, new ReplicaSettings { PublishesAlone = true });
        var members = string.Join(' ', Enumerable.Range(0, 1_500));
        store.Send($"SADD kept {members}\nSADD gone {members}\nPEXPIRE gone 10\nEXPIRE kept 100\n");
        store.Replica.Advance(TestStore.StartMs + 10);
        store.Replica.Flush();
        store.Replica.Outbox.Clear();
        const string read = "SMEMBERS kept\nSMEMBERS gone\nPTTL kept\nDBSIZE";
        var before = (store.Words(read), store.Replica.Data.Digest(), store.Replica.Data.EntryCount);

        store.Send($"MULTI\nSREM kept 5\nSADD gone 1 x\nRENAME kept gone\nSADD kept y\n{TooLong}\nEXEC\n")
            .ShouldContain(Discarded);

        (store.Words(read), store.Replica.Data.Digest(), store.Replica.Data.EntryCount).ShouldBe(before);
        store.Replica.Flush();
        store.Replica.Outbox.Effects.ShouldNotContain(static effect => effect.Message is Mutations);
    }
}
