using System.Text;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Execution;

public sealed class LargeReplyTests : IDisposable
{
    private const int ValueBytes = 9 << 20;
    private const int HeapBytes = 1 << 30;

    private readonly TestStore _store = new(RequestLimits.Default.WithValueBytes(ValueBytes));
    private readonly MemoryBudget _budget = new(limitBytes: 1 << 20, HeapBytes);
    private readonly Claim _other;

    public LargeReplyTests()
    {
        _store.Resp("SET", "a", new string('v', ValueBytes));
        _store.Batch.Output.Claim = new ReplyClaim(_budget, _store.Batch, _store.Session);
        _budget.Replies.TryOverdraw(_other = new(_budget.Replies));
        _other.Hold(HeapBytes);
    }

    [Fact]
    public void A_read_waits_for_the_other_replies_and_may_then_exceed_the_budget()
    {
        var wakes = 0;
        _budget.Replies.Freed = () => wakes++;
        _store.Resp("GET", "a").Length.ShouldBe(0);
        (_store.MayResume(), _budget.Waiting, wakes).ShouldBe((false, 1, 0));

        _other.Hold(0);

        (_store.MayResume(), wakes).ShouldBe((true, 1));
        _store.Resume().Length.ShouldBeGreaterThan(ValueBytes);
        (_budget.UsedBytes, _budget.Waiting).ShouldBe((0, 0));
        _store.Parts.Statistics.Counters.Hits.ShouldBe(1);
    }

    [Fact]
    public void Short_replies_do_not_wait_and_a_waiting_read_holds_nothing()
    {
        _store.Send($"SET b {new string('v', 40_000)}\nSTRLEN b\nMGET b b b b\n").ShouldBe("OK\n40000\n");

        (_store.MayResume(), _budget.UsedBytes, _budget.Waiting).ShouldBe((false, HeapBytes, 1));
    }

    [Fact]
    public void A_write_is_not_repeated() =>
        _store.Resp("GETSET", "a", "b")[..30].ShouldStartWith("-ERR reply exceeds the free");

    [Theory]
    [InlineData(ValueBytes, true)]
    [InlineData(HeapBytes, false)]
    public void A_stalled_client_loses_the_pass_or_else_must_give_its_memory_back(int heldBytes, bool proceeds)
    {
        _other.Hold(heldBytes);
        _store.Resp("GET", "a");
        _store.MayResume().ShouldBeFalse();

        _budget.Tick(passedMs: 100);

        (_store.MayResume(), _budget.NeedsRepliesBack).ShouldBe((proceeds, !proceeds));
    }

    [Fact]
    public void A_waiter_that_disconnects_leaves_without_taking_the_pass()
    {
        _store.Resp("GET", "a");

        _store.MayResume().ShouldBeFalse();
        _store.Batch.Output.Claim.ShouldBeOfType<ReplyClaim>().Abandon();
        _store.Parts.Blocked.Check(_store.Session);

        _store.Parts.Ready.RunNext().ShouldBeTrue();
        (_store.Resume(), _store.IsClosed, _budget.Waiting).ShouldBe(("", true, 0));
        _budget.Replies.TryOverdraw(_other).ShouldBeTrue();
    }

    [Fact]
    public void A_waiter_gets_its_pushes()
    {
        _store.Resp("HELLO", "3");
        _store.Resp("SUBSCRIBE", "news");
        _store.Resp("GET", "a");

        _store.MayResume().ShouldBeFalse();
        _store.SendAs(TestStore.Connect(4), "PUBLISH news hello\n");

        CommandDispatcher.Hold(_store.Batch, _store.Session).ShouldBe(BatchStatus.OutputFull);
        Encoding.ASCII.GetString(_store.Batch.Output.Written).ShouldEndWith("hello\r\n");
        (_budget.Waiting, _store.Session.SlowedBy).ShouldBe((0, "memory"));
    }

    [Fact]
    public void A_steady_flow_of_pushes_does_not_keep_a_waiter_from_its_turn()
    {
        _store.Resp("HELLO", "3");
        _store.Resp("SUBSCRIBE", "news");
        _store.Resp("GET", "a");
        _other.Release();
        _store.SendAs(TestStore.Connect(4), "PUBLISH news hello\n");

        CommandDispatcher.Hold(_store.Batch, _store.Session).ShouldBeNull();
    }

    [Fact]
    public void Errors_before_login_take_none_of_the_budget()
    {
        _store.Resp("ACL", "SETUSER", "default", "off");
        var batch = new CommandBatch(_store.Limits);
        var input = string.Concat(Enumerable.Repeat(TestStore.Encode(new string('x', 100)), 1000));
        new RequestParser(_store.Limits, StoreCommands.Table).Parse(Encoding.ASCII.GetBytes(input), batch);

        _store.Dispatcher.Run(batch, TestStore.Connect(4)).ShouldBe(BatchStatus.OutputFull);

        batch.Output.Bytes.Length.ShouldBeLessThanOrEqualTo(ReplyBuffer.RetainedBytes);
    }

    [Fact]
    public void A_full_heap_fails_only_the_reply()
    {
        _store.Batch.Output.Claim = new FullHeap();

        _store.Resp("MGET", "a").ShouldStartWith("-ERR reply exceeds the free");
        _store.Resp("PING").ShouldBe("+PONG\r\n");
    }

    public void Dispose() => _store.Dispose();

    private sealed class FullHeap : IReplyClaim
    {
        public void Admit(int sizeBytes, int valueBytes, bool isDirect)
        {
        }

        public void OnResized(int sizeBytes)
        {
            // No array can be this long, so the runtime throws as it does for a full heap.
            if (sizeBytes > 0)
                GC.KeepAlive(new byte[int.MaxValue]);
        }
    }
}
