using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Transactions;

/// <summary>Transactions where the store has bounds, refusals and text of its own.</summary>
public sealed class TransactionTests
{
    [Fact]
    public void A_transaction_may_come_in_pieces_of_any_size_and_as_one()
    {
        var whole = string.Concat(
            TestStore.Encode("MULTI"),
            TestStore.Encode("SET", "a", new string('v', 300)),
            TestStore.Encode("APPEND", "a", "w"),
            TestStore.Encode("STRLEN", "a"),
            TestStore.Encode("EXEC"),
            TestStore.Encode("EXISTS", "a"));
        const string expected = "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n:301\r\n:301\r\n:1\r\n";
        foreach (var piece in new[] { 1, 7, 100, whole.Length })
        {
            using var store = new TestStore();
            var replies = "";
            for (var at = 0; at < whole.Length; at += piece)
                replies += store.Send(whole.Substring(at, Math.Min(piece, whole.Length - at)));
            replies.ShouldBe(expected);
        }
    }

    [Fact]
    public void As_text_the_replies_are_one_list()
    {
        using var store = new TestStore();
        store.Send("MULTI\nSET a 1\nKEYS *\nSCAN 0 COUNT 1000000\nGET none\nEXEC\nPING\n")
            .ShouldBe("OK\nQUEUED\nQUEUED\nQUEUED\nQUEUED\nOK\na\n0\na\n(nil)\n\nPONG\n");
    }

    [Fact]
    public void HELLO_in_a_transaction_changes_what_follows_it()
    {
        using var store = new TestStore();
        store.Send(string.Concat(
            TestStore.Encode("MULTI"),
            TestStore.Encode("GET", "none"),
            TestStore.Encode("HELLO", "3"),
            TestStore.Encode("GET", "none"),
            TestStore.Encode("EXEC"),
            TestStore.Encode("GET", "none"))).ShouldEndWith("*0\r\n_\r\n_\r\n");
    }

    [Fact]
    public void SELECT_in_a_transaction_holds_for_what_follows_it_and_for_the_connection()
    {
        using var store = new TestStore();
        store.Send("SET a zero\nMULTI\nSELECT 3\nSET a three\nSELECT 99\nEXEC\nGET a\nSELECT 0\nGET a\n").ShouldBe(
            "OK\nOK\nQUEUED\nQUEUED\nQUEUED\nOK\nOK\nERR DB index is out of range\n\nthree\nOK\nzero\n");
    }

    [Fact]
    public void MULTI_with_arguments_opens_no_transaction()
    {
        using var store = new TestStore();
        store.Send("MULTI now\nSET a 1\nEXEC\nEXISTS a\n").ShouldBe(
            "ERR wrong number of arguments for 'multi' command\nOK\nERR EXEC without MULTI\n1\n");
    }

    [Fact]
    public void A_line_or_a_value_that_is_refused_ends_the_transaction()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        store.Send("MULTI\nSET a \"1\nSET a 1\nEXEC\n").ShouldEndWith("previous errors.\n");
        store.Send($"MULTI\nSET a {new string('v', 101)}\nSET a 1\nEXEC\n").ShouldEndWith("previous errors.\n");
        store.Send("EXISTS a\n").ShouldBe("0\n");
    }

    [Fact]
    public void While_writes_are_refused_or_data_is_loaded_transactions_that_only_read_or_talk_go_on()
    {
        using var store = new TestStore();
        store.ServerInfo.WriteRefusal = "MISCONF no space";
        store.Send("MULTI\nGET a\nEXEC\n").ShouldBe("OK\nQUEUED\n(nil)\n\n");
        store.Send("MULTI\nSET a 1\nEXEC\n").ShouldBe(
            "OK\nERR MISCONF no space\nERR EXECABORT Transaction discarded because of previous errors.\n");
        store.ServerInfo.WriteRefusal = null;
        store.ServerInfo.Loading = true;
        store.Send("MULTI\nECHO a\nEXEC\nMULTI\nGET a\nEXEC\n").ShouldBe(
            "OK\nQUEUED\na\n\nOK\nERR LOADING KvStore is loading the dataset in memory\n"
                + "ERR EXECABORT Transaction discarded because of previous errors.\n");
    }

    [Fact]
    public void What_could_be_queued_and_can_not_be_executed_any_more_is_not_executed_in_part()
    {
        using var store = new TestStore();
        store.Send("MULTI\nGET a\nSET a 1\n");
        store.ServerInfo.WriteRefusal = "MISCONF no space";
        store.Send("EXEC\n").ShouldBe("ERR EXECABORT Transaction discarded because of: MISCONF no space\n");
        store.Send("MULTI\nGET a\n");
        store.ServerInfo.Loading = true;
        store.Send("EXEC\n").ShouldBe(
            "ERR EXECABORT Transaction discarded because of: LOADING KvStore is loading the dataset in memory\n");
    }

    [Fact]
    public void Too_little_memory_for_one_write_is_too_little_for_the_transaction()
    {
        using var store = new TestStore(settings: new ReplicaSettings { MemoryLimitBytes = 1 << 20 });
        store.Send("MULTI\nSET b 1\n").ShouldBe("OK\nQUEUED\n");
        store.SendAs(new(4, "", "", 0), $"SET large {new string('x', 60_000)}\n").ShouldBe("OK\n");
        for (var i = 0; store.Replica.Data.MemoryBytes <= 1 << 20; i++)
            store.SendAs(new(4, "", "", 0), $"SET large{i} {new string('x', 60_000)}\n").ShouldBe("OK\n");
        store.Send("EXEC\n").ShouldBe(
            "ERR EXECABORT Transaction discarded because of: "
                + "OOM command not allowed when used memory > 'maxmemory'.\n");
        store.Send("MULTI\nDEL large\nSET b 1\nEXEC\n").ShouldContain("QUEUED\nERR OOM command");
        store.Send("MULTI\nDEL large\nGET b\nEXEC\n").ShouldEndWith("1\n(nil)\n\n");
    }

    [Fact]
    public void What_may_be_queued_is_bounded_and_a_client_that_goes_beyond_is_told_so()
    {
        using var store = new TestStore(new RequestLimits { MaxTransactionBytes = 10_000 });
        store.Send("MULTI\n");
        var queued = 0;
        while (store.Send("SET a 1234567890\n") == "QUEUED\n")
            queued++;
        queued.ShouldBe(10_000 / 78);
        store.Send("SET a 1\nEXEC\n").ShouldBe(
            "QUEUED\nERR EXECABORT Transaction discarded because of previous errors.\n");
        store.Send($"MULTI\nSET a {new string('v', 9_990)}\n").ShouldBe(
            "OK\nERR transaction of 10058 bytes exceeds the limit of 10000 bytes, "
                + "which follows from kv.limits.request\n");
    }

    [Fact]
    public void In_a_transaction_that_only_reads_a_reply_that_is_too_long_becomes_an_error_in_its_place()
    {
        using var store = new TestStore(new RequestLimits { MaxReplyBytes = 100_000 });
        store.Resp("SET", "k", new string('v', 60_000));
        var reply = store.Send("MULTI\nGET k\nGET k\nGET k\nEXISTS k\nEXEC\n");
        reply.ShouldEndWith("\nERR reply exceeds kv.limits.reply (100000 bytes)\n1\n\n");
        reply.Length.ShouldBeInRange(120_000, 121_000);
    }

    [Fact]
    public void A_batch_that_has_EXEC_ahead_may_write()
    {
        var batch = new CommandBatch(RequestLimits.Default);
        new RequestParser(RequestLimits.Default, StoreCommands.Table).Parse("EXEC\n"u8.ToArray(), batch);
        batch.HasWritesAhead.ShouldBeTrue();
    }

    [Theory]
    [InlineData("KVDATA IMPORT k v 0", true)]
    [InlineData("KVDATA EXPORT 0", false)]
    [InlineData("KVDATA", false)]
    public void A_batch_may_write_if_a_subcommand_in_it_does(string request, bool writes)
    {
        var batch = new CommandBatch(RequestLimits.Default);
        new RequestParser(RequestLimits.Default, StoreCommands.Table)
            .Parse(System.Text.Encoding.ASCII.GetBytes(request + "\n"), batch);
        batch.HasWritesAhead.ShouldBe(writes);
    }

    [Fact]
    public void What_a_transaction_writes_leaves_in_one_message_and_the_next_write_may_join_another()
    {
        using var store = new TestStore(settings: new ReplicaSettings { MessageBytes = 1_000 });
        store.Replica.Outbox.Clear();
        var writes = string.Concat(Enumerable.Range(0, 100).Select(static i => $"SET key:{i} {i}\n"));
        store.Send($"MULTI\n{writes}EXEC\n");
        Published(store).ShouldBe([(1, 100)]);
        store.Send("SET a 1\n");
        store.Replica.Flush();
        Published(store).ShouldBe([(1, 100), (101, 1)]);
    }

    [Fact]
    public void Many_changes_of_a_large_string_all_apply_and_only_the_last_values_are_published()
    {
        using var store = new TestStore();
        // A string under so long a key stays plain.
        var b = new string('b', 2_000);
        store.Send($"SETBIT {b} 24000000 1\n");
        store.Replica.Flush();
        store.Replica.Outbox.Clear();
        var changes = string.Concat(Enumerable.Range(0, 6).Select(i => $"SETBIT {b} {i} 1\n"));

        store.Send($"MULTI\n{changes}EXEC\nBITCOUNT {b}\n").ShouldEndWith("QUEUED\n0\n0\n0\n0\n0\n0\n\n7\n");

        Published(store).ShouldBe([(2, 1)]);
    }

    [Theory]
    [InlineData("MSET", " k{0} v")]
    [InlineData("HSET h", " f{0} v")]
    public void A_command_with_many_writes_leaves_in_one_message(string command, string part)
    {
        using var store = new TestStore(settings: new ReplicaSettings { MessageBytes = 1_000 });
        store.Replica.Outbox.Clear();

        store.Send(command + string.Concat(Enumerable.Range(0, 100).Select(i => string.Format(null, part, i))) + "\n");

        Published(store).ShouldBe([(1, 100)]);
    }

    [Fact]
    public void Commands_that_would_wait_answer_at_once_in_a_transaction()
    {
        using var store = new TestStore();
        store.Send("MULTI\nDEBUG SLEEP 0.05\nDEBUG RELOAD\nWAIT 1 0\nEXEC\n")
            .ShouldBe("OK\nQUEUED\nQUEUED\nQUEUED\nOK\nOK\n0\n\n");
    }

    [Fact]
    public void FLUSHDB_and_what_stands_around_it_reach_the_peers_as_one()
    {
        using var store = new TestStore();
        for (var i = 0; i < 100; i++)
            store.Send($"SET key{i} {i}\n");
        store.Replica.Flush();
        store.Replica.Outbox.Clear();
        store.Send("MULTI\nSET a 1\nFLUSHDB\nSET b 2\nEXEC\nKEYS *\n").ShouldEndWith("OK\nOK\nOK\n\nb\n\n");
        store.Replica.Flush();
        Published(store).ShouldBe([(101, 3)]);
    }

    private static List<(long First, int Count)> Published(TestStore store) =>
        [.. store.Replica.Outbox.Effects
            .Select(static e => e.Message)
            .OfType<Mutations>()
            .Select(static m => (m.First, m.Count))];
}
