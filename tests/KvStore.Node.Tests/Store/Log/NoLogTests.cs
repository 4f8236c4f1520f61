using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Log;
using KvStore.Node.Reporting;
using KvStore.Serving.Views;

namespace KvStore.Node.Tests.Store.Log;

/// <summary>A node without a disk: the store asks its log as any other does, and is never kept from anything.</summary>
public sealed class NoLogTests
{
    private readonly NoLog _log = new();

    [Fact]
    public void What_is_written_counts_as_written_at_once_and_no_reply_waits_for_it()
    {
        for (var turn = 0; turn < 3; turn++)
        {
            _log.Write([new ClockReservationItem((ulong)turn)]).ShouldBeTrue();
            _log.SyncIfDue(mayBlock: false);
            _log.Awaited.ShouldBe(0);
            _log.Answerable.ShouldBe(long.MaxValue);
        }
    }

    [Fact]
    public void Nothing_is_refused_and_no_flush_waits()
    {
        _log.Refusal.ShouldBeNull();
        _log.IsBlocked.ShouldBeFalse();
        _log.AnswersReads.ShouldBeFalse("writes are not refused, so that there is no need to answer reads alone");
        _log.DefersFlush.ShouldBeFalse();
    }

    [Fact]
    public void Every_message_of_a_peer_is_taken_in() =>
        _log.MayReceive(new Acknowledge(new(1), new(2), 3)).ShouldBeTrue();

    [Fact]
    public void A_snapshot_is_refused_with_the_reason_and_never_ends()
    {
        _log.StartSnapshot().ShouldBe("this node keeps no files: kv.durability is off");
        _log.SnapshotIfDue();
        _log.IsSnapshotting.ShouldBeFalse();
        _log.SnapshotsEnded.ShouldBe(0);
        _log.SnapshotError.ShouldBeNull();
        _log.LastSnapshotMs.ShouldBe(0);
    }

    [Fact]
    public void Info_says_that_there_is_no_log_and_has_no_field_of_one()
    {
        var text = new InfoText();
        _log.AppendInfo(text, repliesHeld: 0);
        text.ToString().ShouldBeEmpty();
        _log.Info.ShouldBe(new PersistenceInfo());
    }

    [Fact]
    public void It_is_the_log_of_a_node_that_has_no_disk_and_leaves_its_replica_as_it_is()
    {
        using var replica = new Replica(new ReplicaSettings { Name = "n1" }, new(1), 1, "n1");
        var operatorLog = new OperatorLog(null!, replica, TimeProvider.System);
        var log = StoreDisk.Open(
            disk: null,
            settings: null,
            replica,
            operatorLog,
            TimeProvider.System,
            ActorRefs.Nobody,
            static _ => Assert.Fail());
        log.ShouldBeOfType<NoLog>();
        log.Start(null!);
        replica.Persistence.IsRecovering.ShouldBeFalse();
        log.Stop(isInOrder: true);
    }
}
