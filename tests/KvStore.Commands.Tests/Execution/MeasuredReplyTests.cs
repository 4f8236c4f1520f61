using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Execution;

/// <summary>Replies of 10 MB, which doubling would take to 16 MiB, on a node with room for one of them.</summary>
public sealed class MeasuredReplyTests : IDisposable
{
    private const int Values = 1_000;
    private const int ValueBytes = 10_000;

    private readonly TestStore _store = new();
    private readonly MemoryBudget _budget = new(limitBytes: 8 << 20) { RoomBytes = static () => 14 << 20 };

    public MeasuredReplyTests()
    {
        _store.Resp(["RPUSH", "list", .. Enumerable.Repeat(new string('v', ValueBytes), Values)]);
        _store.Batch.Output.Claim = new ReplyClaim(_budget, _store.Batch, _store.Session);
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_reply_may_use_the_memory_that_is_free()
    {
        _store.Resp("LRANGE", "list", "0", "-1").Length.ShouldBeGreaterThan(Values * ValueBytes);

        _budget.UsedBytes.ShouldBe(0);
    }

    [Fact]
    public void A_reply_that_does_not_fit_is_refused_and_the_next_is_not()
    {
        _budget.RoomBytes = static () => 9 << 20;

        _store.Resp("LRANGE", "list", "0", "-1").ShouldStartWith("-ERR reply exceeds the free memory");
        _store.Resp("LRANGE", "list", "0", "99").Length.ShouldBeGreaterThan(100 * ValueBytes);
    }

    [Fact]
    public void A_reply_that_fits_only_alone_waits_for_the_others()
    {
        var other = new Claim(_budget.Replies);
        _budget.Replies.TryOverdraw(other);
        other.Hold(6 << 20);
        _store.Resp("LRANGE", "list", "0", "-1").ShouldBeEmpty();
        _store.MayResume().ShouldBeFalse();

        other.Hold(0);

        _store.MayResume().ShouldBeTrue();
        _store.Resume().Length.ShouldBeGreaterThan(Values * ValueBytes);
    }

    [Fact]
    public void A_reply_that_could_grow_step_by_step_queues_and_is_not_refused()
    {
        _budget.RoomBytes = static () => 48 << 20;
        new Claim(_budget.Replies).Hold(40 << 20);
        _store.Resp("LRANGE", "list", "0", "-1").ShouldBeEmpty();

        _store.MayResume().ShouldBeTrue();
        _store.Resume().Length.ShouldBeGreaterThan(Values * ValueBytes);
    }

    [Fact]
    public void A_reply_that_has_its_turn_but_no_room_beside_the_queries_is_refused()
    {
        _budget.QueryBytes = static () => 3 << 20;
        _store.Resp("LRANGE", "list", "0", "-1").ShouldBeEmpty();

        _store.MayResume().ShouldBeTrue();
        _store.Resume().ShouldStartWith("-ERR reply exceeds the free memory");
    }
}
