using System.Reflection;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Storage;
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
        var log = await OpenAsync(disk, replica, new() { Fsync = FsyncPolicy.Never });

        replica.Advance(replica.NowMs + 60_000);
        replica.Writes.Set("key"u8, "value"u8);
        var awaited = log.Awaited;
        Write(log, replica).ShouldBeFalse("the mutation must not be published");
        log.Answerable.ShouldBeLessThan(awaited);

        await RunUntilAsync(log, replica, () => Write(log, replica));
        replica.Persistence.MayStamp.ShouldBeTrue();
        log.Answerable.ShouldBeGreaterThanOrEqualTo(awaited);
        log.Stop(isInOrder: true);
    }

    [Fact]
    public async Task Writers_wait_for_a_log_that_is_far_behind_and_it_syncs_before_its_interval_is_over()
    {
        using var disk = new FileDisk(_folder);
        using var replica = new Replica(new() { Durable = true, WriteWindowBytes = 4_096 }, new(7), 1, "member");
        var log = await OpenAsync(disk, replica, new() { FsyncInterval = TimeSpan.FromHours(1) });

        replica.Writes.Set("key"u8, new byte[replica.Window.Log.LimitBytes]);
        Write(log, replica);
        replica.Window.Credit.Awaited.ShouldBe(["(log)"]);

        await RunUntilAsync(log, replica, () => !replica.Window.IsFull);
        log.Stop(isInOrder: true);
    }

    [Fact]
    public async Task Writers_wait_for_a_snapshot_of_cold_values_that_the_log_has_outrun()
    {
        using var disk = new FileDisk(_folder);
        var settings = new ReplicaSettings { Durable = true, WriteWindowBytes = 4_096, ValuesInMemoryBytes = 1 };
        using var replica = new Replica(settings, new(7), 1, "member");
        var log = await OpenAsync(disk, replica, new() { Fsync = FsyncPolicy.Never, SnapshotAfterBytes = 1 });
        var value = new byte[8_192];
        replica.Writes.Set("key"u8, value);
        await RunUntilAsync(log, replica, () => replica.Cold.IsInUse);
        log.StartSnapshot().ShouldBeNull();
        log.SnapshotIfDue();

        for (var i = 0; i < 500; i++)
        {
            replica.Writes.Set("key"u8, value);
            Write(log, replica);
        }
        replica.Window.Credit.Awaited.ShouldBe(["(log)"]);

        await RunUntilAsync(log, replica, () =>
        {
            log.Receive(SnapshotStep.Instance);
            return !log.IsSnapshotting;
        });
        log.SnapshotError.ShouldBeNull();
        Write(log, replica);
        replica.Window.IsFull.ShouldBeFalse();
        log.Stop(isInOrder: true);
    }

    [Theory]
    [InlineData(KeyType.None, 0)]
    [InlineData(KeyType.Json, 0)]
    [InlineData(KeyType.Hash, 0)]
    [InlineData(KeyType.None, 1)]
    [InlineData(KeyType.Json, 1)]
    public async Task A_snapshot_does_not_copy_a_long_value(KeyType type, long valuesInMemoryBytes)
    {
        var settings = new ReplicaSettings { Durable = true, ValuesInMemoryBytes = valuesInMemoryBytes };
        var name = new StorageKey(0, "long"u8, type, type == KeyType.None ? [] : "$"u8).ToArray();
        var value = new byte[6 << 20];
        new Random(1).NextBytes(value);
        UInt128 digest;
        using (var disk = new FileDisk(_folder))
        using (var replica = new Replica(settings, new(7), 1, "member"))
        {
            var log = await OpenAsync(disk, replica, new() { Fsync = FsyncPolicy.Never });
            replica.Writes.Set(name, value);
            for (var i = 0; i < 100; i++)
                replica.Writes.Set([(byte)'k', (byte)i], "short"u8);
            await RunUntilAsync(log, replica, () => valuesInMemoryBytes == 0 || replica.Cold.IsInUse);

            var allocatedBytes = await TakeSnapshotAsync(log, replica);
            // The second reads a cold value from the first.
            await TakeSnapshotAsync(log, replica);

            allocatedBytes.ShouldBeLessThan(replica.Cold.Bytes + (value.Length / 2));
            digest = replica.Data.Digest();
            log.Stop(isInOrder: true);
        }

        using var folder = new FileDisk(_folder);
        using var restarted = new Replica(settings, new(8), 1, "member", replicaId: new(7));
        var reopened = await OpenAsync(folder, restarted, new());
        (restarted.Data.Count, restarted.Data.Digest()).ShouldBe((101, digest));
        reopened.Stop(isInOrder: true);
    }

    [Fact]
    public async Task A_requested_snapshot_waits_for_the_end_of_a_load()
    {
        using var disk = new FileDisk(_folder);
        using var replica = new Replica(new ReplicaSettings { Durable = true }, new(7), 1, "member");
        var log = await OpenAsync(disk, replica, new() { Fsync = FsyncPolicy.Never });
        replica.Writes.Set("key"u8, "value"u8);
        Write(log, replica);
        replica.Persistence.Restore(new ReadyItem());
        replica.Persistence.Restore(new RebuildItem());

        log.StartSnapshot().ShouldBeNull();
        log.SnapshotIfDue();
        log.Info.RunningSnapshotMs.ShouldBeNull();

        replica.Persistence.Restore(new ReadyItem());
        log.SnapshotIfDue();
        log.Info.RunningSnapshotMs.ShouldNotBeNull();
        log.Stop(isInOrder: true);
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

    private static bool Write(IStoreLog log, Replica replica)
    {
        replica.Flush();
        var mayPublish = log.Write(replica.Outbox.Items);
        replica.Outbox.Clear();
        return mayPublish;
    }

    private async Task<IStoreLog> OpenAsync(FileDisk disk, Replica replica, DurabilitySettings settings)
    {
        var time = TimeProvider.System;
        var operatorLog = new OperatorLog(Logging.GetLogger(Sys, "store"), replica, time);
        var log = StoreDisk.Open(disk, settings, replica, operatorLog, time, TestActor, static _ => { });
        log.Start(DispatchProxy.Create<ITimerScheduler, SilentTimers>());
        await RunUntilAsync(log, replica, () => !replica.Persistence.IsRecovering);
        replica.Advance(1_795_000_000_000);
        replica.Persistence.ExtendClockReservation();
        await RunUntilAsync(log, replica, () => replica.Persistence.MayStamp);
        return log;
    }

    // Returns the bytes that its steps have allocated.
    private async Task<long> TakeSnapshotAsync(IStoreLog log, Replica replica)
    {
        var allocatedBytes = 0L;
        log.StartSnapshot().ShouldBeNull();
        await RunUntilAsync(log, replica, () =>
        {
            log.SnapshotIfDue();
            var before = GC.GetAllocatedBytesForCurrentThread();
            // No message comes between two steps that need no disk.
            for (var step = 0; step < 10; step++)
                log.Receive(SnapshotStep.Instance);
            allocatedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
            return !log.IsSnapshotting;
        });
        log.SnapshotError.ShouldBeNull();
        return allocatedBytes;
    }

    private async Task RunUntilAsync(IStoreLog log, Replica replica, Func<bool> isDone)
    {
        for (Write(log, replica); !isDone(); Write(log, replica))
        {
            log.SyncIfDue(mayBlock: false);
            if (await ExpectMsgAsync<object>(NodeFixture.Patience) is ILogEvent ofLog)
                log.Receive(ofLog);
        }
    }

    public class SilentTimers : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => null;
    }
}
