using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.Reporting;

namespace KvStore.Node.Tests.Disk;

/// <summary>The store's log on a real folder. The test takes the turns of the store.</summary>
public sealed class StoreDiskTests : NodeSpec
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-store-disk-").FullName;

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_write_beyond_the_clock_reservation_is_not_answered_or_published_before_the_next_is_synced()
    {
        using var disk = new FileDisk(_folder);
        using var replica = new Replica(new ReplicaSettings { Durable = true }, new(7), 1, "member");
        var store = CreateTestProbe();
        var time = TimeProvider.System;
        var settings = new DurabilitySettings { Fsync = FsyncPolicy.Never };
        var operatorLog = new OperatorLog(Logging.GetLogger(Sys, "store"), replica, time);
        var log = StoreDisk.Open(disk, settings, replica, operatorLog, time, store.Ref, static _ => { });
        log.Start(timers: null!);
        await RunUntilAsync(() => !replica.Persistence.IsRecovering);
        replica.Advance(1_795_000_000_000);
        replica.Persistence.ExtendClockReservation();
        await RunUntilAsync(() => replica.Persistence.MayStamp);

        replica.Advance(replica.NowMs + 60_000);
        replica.Writes.Set("key"u8, "value"u8);
        var awaited = log.Awaited;
        Write().ShouldBeFalse("the mutation must not be published");
        log.Answerable.ShouldBeLessThan(awaited);

        await RunUntilAsync(Write);
        replica.Persistence.MayStamp.ShouldBeTrue();
        log.Answerable.ShouldBeGreaterThanOrEqualTo(awaited);
        log.Stop(isInOrder: true);

        bool Write()
        {
            replica.Flush();
            var mayPublish = log.Write(replica.Outbox.Items);
            replica.Outbox.Clear();
            return mayPublish;
        }

        async Task RunUntilAsync(Func<bool> isDone)
        {
            for (Write(); !isDone(); Write())
            {
                log.SyncIfDue(mayBlock: false);
                log.Receive(await store.ExpectMsgAsync<object>(NodeFixture.Patience));
            }
        }
    }

    [Fact]
    public async Task The_log_line_of_a_failed_command_leaves_out_the_message_of_the_exception()
    {
        using var replica = new Replica(new ReplicaSettings(), new(7), 1, "member");
        var errors = CreateTestProbe();
        Sys.EventStream.Subscribe(errors.Ref, typeof(Error));
        new OperatorLog(Logging.GetLogger(Sys, "store"), replica, TimeProvider.System)
            .ExecutorFailed("incr", new FormatException("'secret' is not a number"));
        var logged = await errors.ExpectMsgAsync<Error>(NodeFixture.Patience);
        $"{logged.Message}".ShouldContain("System.FormatException");
        $"{logged.Message}{logged.Cause}".ShouldNotContain("secret");
    }
}
