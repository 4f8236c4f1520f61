using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Disk;
using KvStore.Node.Log;

namespace KvStore.Node.Tests.Disk;

public sealed class FileDiskTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string _folder = Path.Combine(Path.GetTempPath(), "kv-disk-" + Guid.NewGuid().ToString("n"));

    public void Dispose()
    {
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void A_second_holder_of_a_folder_is_refused_until_the_first_has_let_go()
    {
        using (new FileDisk(_folder))
            Should.Throw<DataFolderException>(() => new FileDisk(_folder)).Message.ShouldBe(
                $"The data folder {_folder} is in use by another process.");
        new FileDisk(_folder).Dispose();
    }

    [Fact]
    public void The_run_of_the_system_is_known_on_Linux_and_stays_the_same_from_one_process_to_the_next()
    {
        using var first = new FileDisk(_folder);
        (first.Boot != 0).ShouldBe(OperatingSystem.IsLinux());
        first.Dispose();
        using var second = new FileDisk(_folder);
        second.Boot.ShouldBe(first.Boot);
    }

    [LinuxTheory]
    [InlineData("/dev/null/data", "can't be created")]
    [InlineData("/proc/data", "can't be created")]
    [InlineData("/proc", "can't be written")]
    public void A_folder_that_can_not_be_used_is_refused_with_a_sentence(string folder, string reason)
    {
        Should.Throw<DataFolderException>(() => new FileDisk(folder)).Message.ShouldStartWith(
            $"The data folder {folder} {reason}: ");
    }

    [Fact]
    public void A_file_in_place_of_the_folder_is_refused()
    {
        File.WriteAllText(_folder, "");
        try
        {
            Should.Throw<DataFolderException>(() => new FileDisk(_folder)).Message.ShouldStartWith(
                $"The data folder {_folder} can't be created: ");
        }
        finally
        {
            File.Delete(_folder);
        }
    }

    [Fact]
    public void Requests_are_carried_out_in_order_on_another_thread()
    {
        using var disk = new RecordingDisk(_folder);
        var file = disk.Do(new CreateFile("a", "head"u8.ToArray(), ReserveBytes: 1 << 20)).File!;
        file.Length.ShouldBe(1 << 20);
        file.Write(4, "body"u8);
        disk.Do(new SyncFile(file)).Error.ShouldBeNull();
        disk.Do(new TrimFile(file, 8)).Error.ShouldBeNull();
        disk.Do(new PublishFile(file, "b")).Error.ShouldBeNull();
        file.Name.ShouldBe("b");
        file.Dispose();
        disk.Files.ShouldBe(["LOCK", "b"]);
        File.ReadAllText(Path.Combine(_folder, "b")).ShouldBe("headbody");
        using (var opened = disk.Disk.Open("b"))
        {
            var bytes = new byte[10];
            opened.Read(4, bytes).ShouldBe(4);
            opened.Length.ShouldBe(8);
        }
        disk.Do(new DeleteFile("b")).Error.ShouldBeNull();
        disk.Do(new DeleteFile("b")).Error.ShouldBeNull();
        disk.Files.ShouldBe(["LOCK"]);
        disk.Threads.ShouldBe(["kv-disk"]);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_short_sync_that_is_waited_for_is_done_at_once_while_the_disk_is_quick(int syncMs, bool isAtOnce)
    {
        using var disk = new FileDisk(_folder, new Steps(syncMs));
        using var done = new SemaphoreSlim(0);
        var threads = new List<Thread>();
        IDiskFile? file = null;
        disk.Completed = completed =>
        {
            file ??= completed.File;
            threads.Add(Thread.CurrentThread);
            done.Release();
        };
        disk.Submit(new CreateFile("a", "head"u8.ToArray(), 0));
        done.Wait(Patience).ShouldBeTrue();
        // The first shows how quick it is, and its thread has to have nothing left to do.
        disk.Submit(new SyncFile(file!) { MayBlock = true });
        done.Wait(Patience).ShouldBeTrue();
        SpinWait.SpinUntil(() => !disk.IsBusy, Patience).ShouldBeTrue();

        disk.Submit(new SyncFile(file!) { MayBlock = true });
        done.Wait(isAtOnce ? TimeSpan.Zero : Patience).ShouldBeTrue();
        threads[2].ShouldBe(isAtOnce ? Thread.CurrentThread : threads[1]);
        file!.Dispose();
    }

    [LinuxFact]
    public void A_file_whose_fsync_fails_is_not_published()
    {
        using var disk = new RecordingDisk(_folder);
        // The null device accepts writes and fails every fsync.
        File.CreateSymbolicLink(Path.Combine(_folder, "a"), "/dev/null");
        using var file = disk.Disk.Open("a");
        disk.Do(new PublishFile(file, "b")).Error.ShouldBeOfType<IOException>()
            .Message.ShouldStartWith("fsync of a failed: ");
        disk.Files.ShouldBe(["LOCK", "a"]);
    }

    [LinuxFact]
    public void An_identity_whose_fsync_fails_is_not_used()
    {
        using var disk = new FileDisk(_folder);
        File.CreateSymbolicLink(Path.Combine(_folder, "identity.tmp"), "/dev/null");
        Should.Throw<DataFolderException>(() => disk.Identify(new(1))).Message.ShouldContain("fsync of identity.tmp");
        disk.Files.ShouldNotContain("identity");
    }

    [Fact]
    public void A_creation_that_fails_leaves_no_file()
    {
        using var disk = new RecordingDisk(_folder);
        // More than any disk has.
        disk.Do(new CreateFile("a", "head"u8.ToArray(), ReserveBytes: 1L << 50)).Error.ShouldBeOfType<IOException>();
        disk.Files.ShouldBe(["LOCK"]);
        disk.Do(new SyncFile(Closed(disk))).Error.ShouldNotBeNull();
    }

    [Fact]
    public void Creating_a_file_again_begins_with_a_new_one()
    {
        using var disk = new RecordingDisk(_folder);
        using var first = disk.Do(new CreateFile("a", "first"u8.ToArray(), 0)).File!;
        using var second = disk.Do(new CreateFile("a", "2nd"u8.ToArray(), 0)).File!;
        first.Write(0, "FIRST"u8);
        File.ReadAllText(Path.Combine(_folder, "a")).ShouldBe("2nd");
    }

    [Fact]
    public void Disposing_carries_out_what_was_submitted()
    {
        var done = 0;
        using (var disk = new FileDisk(_folder))
        {
            disk.Completed = _ => done++;
            for (var i = 0; i < 50; i++)
                disk.Submit(new CreateFile("f" + i, "x"u8.ToArray(), 0));
            disk.Dispose();
            Should.Throw<ObjectDisposedException>(() => disk.Submit(new DeleteFile("f1")));
        }
        done.ShouldBe(50);
        Directory.GetFiles(_folder).Length.ShouldBe(51);
    }

    [Fact]
    public void A_log_with_a_snapshot_survives_on_real_files_through_restarts()
    {
        var expected = new List<ulong>();
        for (var start = 0; start < 4; start++)
        {
            using var disk = new RecordingDisk(_folder);
            var identity = disk.Disk.Identify(fresh: new((ulong)start + 77));
            identity.ShouldBe(new FolderIdentity(new(77), IsNew: start == 0));
            using var recovery = new Recovery(disk.Disk, identity.Replica);
            var sink = new ClockReservations();
            while (!recovery.Step(1 << 20, sink))
            {
            }
            sink.Clocks.ShouldBe(expected);
            recovery.Report.StoppedCleanly.ShouldBe(start > 0);
            recovery.Report.Cuts.ShouldBeEmpty();
            var settings = new LogSettings { SegmentBytes = 4096 };
            using var log = new LogWriter(disk.Disk, recovery.Tail!, settings);
            using var snapshots = new SnapshotWriter(disk.Disk, log, recovery.Tail!, settings);
            disk.Until(() => log.CanWrite, log, snapshots);
            if (start == 2)
            {
                snapshots.Begin(log.Written);
                disk.Until(() => snapshots.CanAppend, log, snapshots);
                foreach (var clock in expected)
                    snapshots.Append(new ClockReservationItem(clock));
                snapshots.Complete([]);
                disk.Until(() => !snapshots.IsActive, log, snapshots);
                snapshots.Error.ShouldBeNull();
            }
            for (var i = 0; i < 300; i++)
            {
                log.Append(new ClockReservationItem((ulong)((start * 1000) + i)));
                expected.Add((ulong)((start * 1000) + i));
                log.Write();
                log.BeginSync();
                disk.Until(() => log.Synced == log.Written && log.CanWrite, log, snapshots);
            }
            log.Write();
            log.WriteCleanStop().ShouldBeTrue();
            log.BeginSync();
            disk.Until(() => log.Synced == log.Written, log, snapshots);
        }
        Directory.GetFiles(_folder, "snapshot-*").ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(1_000, 999, false)]
    [InlineData(1_000, 1_000, true)]
    [InlineData(-1_000, 0, true)]
    public void The_next_snapshot_waits_out_the_time_that_the_last_one_saved(int savedMs, int passedMs, bool isDue)
    {
        using var disk = new RecordingDisk(_folder);
        using var recovery = new Recovery(disk.Disk, disk.Disk.Identify(new(1)).Replica);
        while (!recovery.Step(1 << 20, new ClockReservations()))
        {
        }
        using var log = new LogWriter(disk.Disk, recovery.Tail!, new() { SegmentBytes = 4096 });
        using var snapshot = new SnapshotWriter(disk.Disk, log, recovery.Tail!);
        using var replica = new Replica(new(), new(1), hashSeed: 1, member: "node-1", new(1));
        var room = new DiskRoom(disk.Disk, new() { Folder = _folder }, replica, log, snapshot);
        var schedule = new SnapshotSchedule(room, new() { SnapshotAfterBytes = 1 }, replica, log, 100);
        replica.Advance(1_000_000);
        replica.MemberUp(replica.Member);
        replica.Tick();
        room.Update();

        schedule.OnPublished(TimeSpan.FromMilliseconds(savedMs));
        replica.Advance(1_000_000 + passedMs);

        schedule.IsDue().ShouldBe(isDue);
    }

    [Fact]
    public void An_identity_of_a_later_version_is_refused_with_its_own_message()
    {
        using var disk = new FileDisk(_folder);
        disk.Identify(new(1));
        var path = Path.Combine(_folder, "identity");
        File.WriteAllText(path, File.ReadAllText(path).Replace("version 1", "version 3", StringComparison.Ordinal));
        Should.Throw<DataFolderException>(() => disk.Identify(new(2))).Message.ShouldContain(
            "has layout version 3, but this release supports versions up to 2");
    }

    [Fact]
    public void An_identity_without_a_copy_is_refused_with_any_byte_changed_or_cut()
    {
        using var disk = new FileDisk(_folder);
        disk.Identify(new(0x123456789ABCDEF0)).Replica.ShouldBe(new(0x123456789ABCDEF0));
        File.Delete(Path.Combine(_folder, "identity.copy"));
        var path = Path.Combine(_folder, "identity");
        var bytes = File.ReadAllBytes(path);
        for (var i = 0; i < bytes.Length; i++)
        {
            var changed = (byte[])bytes.Clone();
            changed[i] ^= 0x11;
            File.WriteAllBytes(path, changed);
            Should.Throw<DataFolderException>(() => disk.Identify(new(2)));
            File.WriteAllBytes(path, bytes[..i]);
            Should.Throw<DataFolderException>(() => disk.Identify(new(2)));
        }
        File.WriteAllBytes(path, bytes);
        disk.Identify(new(2)).ShouldBe(new FolderIdentity(new(0x123456789ABCDEF0), IsNew: false));
    }

    [Fact]
    public void A_folder_with_a_log_and_no_identity_is_refused()
    {
        using var disk = new FileDisk(_folder);
        File.WriteAllBytes(Path.Combine(_folder, LogFormat.SegmentName(1)), []);
        Should.Throw<DataFolderException>(() => disk.Identify(new(2))).Message.ShouldContain(
            "has log-000000000001.kvl but no file 'identity'");
    }

    private static IDiskFile Closed(RecordingDisk disk)
    {
        var file = disk.Do(new CreateFile("closed", default, 0)).File!;
        file.Dispose();
        return file;
    }

    private sealed class ClockReservations : LogItemSink
    {
        public List<ulong> Clocks { get; } = [];

        public override void Apply(LogItem item) => Clocks.Add(((ClockReservationItem)item).Clock);
    }

    /// <summary>A clock that goes on by so much each time it is asked.</summary>
    private sealed class Steps(int ms) : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _now += ms;
    }
}
