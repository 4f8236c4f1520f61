using System.Text;
using KvStore.Commands;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Clients;
using KvStore.Node.Shards;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Tests.Store;

/// <summary>Which replies and messages wait, and in which order they leave.</summary>
public sealed class ReplyGateTests
{
    private readonly ReplyGate _gate = new();
    private readonly List<string> _returned = [];

    [Fact]
    public void Replies_leave_at_once_when_the_log_has_what_they_wait_for()
    {
        _gate.Return(Batch("a", "SET k v\n"), BatchStatus.OutputFull, isReadOnly: false, awaited: 5, answerable: 5);
        _returned.ShouldBe(["a OutputFull"]);
        _gate.AwaitingSync.ShouldBe(0);
    }

    [Fact]
    public void Replies_leave_at_once_when_their_batch_was_executed_while_writes_were_refused()
    {
        _gate.Return(Batch("a", "GET k\n"), BatchStatus.Done, isReadOnly: true, awaited: 6, answerable: 5);
        _returned.ShouldBe(["a Done"]);
    }

    [Fact]
    public void Replies_are_released_in_order_each_when_the_log_has_what_it_waits_for()
    {
        Hold(Batch("a", "SET k 1\n"), awaited: 1);
        Hold(Batch("b", "GET k\n"), awaited: 2);
        Hold(Batch("c", "SET k 2\n"), awaited: 3);
        _gate.AwaitingSync.ShouldBe(3);
        _gate.Release(answerable: 0);
        _returned.ShouldBeEmpty();
        _gate.Release(answerable: 2);
        _returned.ShouldBe(["a Done", "b Done"]);
        _gate.AwaitingSync.ShouldBe(1);
        _gate.Release(answerable: 9);
        _returned[2..].ShouldBe(["c Done"]);
    }

    [Fact]
    public void A_disk_that_is_full_has_replies_to_writes_replaced_by_the_error_and_those_to_reads_kept()
    {
        var (write, read) = (Batch("write", "SET k 1\n"), Batch("read", "GET k\n"));
        Hold(write, awaited: 1);
        Hold(read, awaited: 1);
        var counted = new List<string>();
        _gate.Failed = counted.Add;
        _gate.Abandon("MISCONF full", keepsReads: true);
        counted.ShouldBe(["MISCONF full"]);
        _returned.ShouldBe(["write Close", "read Done"]);
        Encoding.ASCII.GetString(write.Commands.Output.Written).ShouldContain("MISCONF full");
        _gate.AwaitingSync.ShouldBe(0);
    }

    [Fact]
    public void A_store_that_ends_answers_all_that_was_executed_with_an_error()
    {
        var read = Batch("read", "GET k\n");
        Hold(read, awaited: 1);
        _gate.Abandon("ERR stopped", keepsReads: false);
        _returned.ShouldBe(["read Close"]);
        Encoding.ASCII.GetString(read.Commands.Output.Written).ShouldContain("ERR stopped");
        _gate.AwaitingSync.ShouldBe(0);
    }

    [Fact]
    public void A_message_that_promises_what_is_not_written_waits_and_overtakes_nothing_that_waits()
    {
        _gate.MaySend(Message(1, afterWrite: true), isWritten: true).ShouldBeTrue();
        _gate.MaySend(Message(2, afterWrite: true), isWritten: false).ShouldBeFalse();
        _gate.MaySend(Message(3, afterWrite: false), isWritten: false).ShouldBeTrue("it promises nothing");
        _gate.MaySend(Message(4, afterWrite: true), isWritten: false).ShouldBeFalse();
        _gate.AwaitingSync.ShouldBe(0);
        _gate.TryTakeEffect(isWritten: false, out _).ShouldBeFalse();
        var sent = new List<ulong>();
        while (_gate.TryTakeEffect(isWritten: true, out var effect))
            sent.Add(effect.Replica.Value);
        sent.ShouldBe([2, 4]);
    }

    [Fact]
    public void Messages_that_wait_for_a_full_disk_are_dropped_and_replies_are_not()
    {
        _gate.MaySend(Message(1, afterWrite: true), isWritten: false).ShouldBeFalse();
        Hold(Batch("a", "SET k 1\n"), awaited: 1);
        _gate.DropEffects();
        _gate.AwaitingSync.ShouldBe(1);
        _gate.TryTakeEffect(isWritten: true, out _).ShouldBeFalse();
    }

    private static Effect Message(ulong replica, bool afterWrite) =>
        new(EffectKind.Send, new(replica), new Acknowledge(new(1), new(2), 3), afterWrite);

    private NamedBatch Batch(string name, string requests)
    {
        var batch = new NamedBatch(name, _returned);
        var parser = new RequestParser(RequestLimits.Default, StoreCommands.Table);
        parser.Parse(Encoding.ASCII.GetBytes(requests), batch.Commands);
        batch.Commands.Count.ShouldBeGreaterThan(0);
        return batch;
    }

    private void Hold(ClientBatch batch, long awaited) =>
        _gate.Return(batch, BatchStatus.Done, isReadOnly: false, awaited, answerable: 0);

    private sealed class NamedBatch(string name, List<string> returned) : ClientBatch(RequestLimits.Default)
    {
        public override ClientSession Session { get; } = new(1, "client", "gateway", 0);

        public override void OnExecuted(BatchStatus status) => returned.Add($"{name} {status}");
    }
}
