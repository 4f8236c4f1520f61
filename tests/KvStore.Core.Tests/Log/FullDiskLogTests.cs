using KvStore.Core.Log;

namespace KvStore.Core.Tests.Log;

/// <summary>A log whose disk has little space, or none.</summary>
public sealed class FullDiskLogTests
{
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void A_full_disk_blocks_and_when_there_is_space_again_nothing_is_missing_or_there_twice()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1));
        var used = _disk.Files.Sum(f => _disk.Read(f).Length);
        _disk.Capacity = used + 100;
        var written = log.Writer.Written;
        log.Append(TestLog.Mutation(2, valueBytes: 2_000));
        log.Writer.Write().ShouldBe(written);
        log.Writer.IsBlocked.ShouldBeTrue();
        log.Writer.BlockedBy!.ShouldContain("No space left");
        log.Writer.CanWrite.ShouldBeTrue();
        log.Append(TestLog.Mutation(3));
        log.Writer.Write().ShouldBe(written);
        log.Writer.BufferedBytes.ShouldBeGreaterThan(2_000);
        TestLog.Recover(_disk.Killed()).Items.Count.ShouldBe(1);

        _disk.Capacity = long.MaxValue;
        log.Writer.Write().ShouldBeGreaterThan(written);
        log.Writer.IsBlocked.ShouldBeFalse();
        log.Writer.BufferedBytes.ShouldBe(0);
        _disk.Run();
        log.Write(TestLog.Mutation(4));
        var recovered = TestLog.Recover(_disk.Killed());
        recovered.Items.ShouldBe(log.Items);
        recovered.Report.Cuts.ShouldBeEmpty();
    }

    [Fact]
    public void More_than_a_record_should_hold_waits_in_several_and_a_full_disk_takes_those_that_fit()
    {
        var log = TestLog.Open(_disk, TestLog.Small with { RecordBytes = 300 });
        var used = _disk.Files.Sum(f => _disk.Read(f).Length);
        for (var i = 1; i <= 20; i++)
            log.Append(TestLog.Mutation(i, valueBytes: 100));
        log.Writer.BufferedBytes.ShouldBeGreaterThan(20 * 100);
        _disk.Capacity = used + 1_000;
        log.Writer.Write();

        var written = log.Writer.ItemsWritten;
        written.ShouldBeInRange(3, 9);
        log.Writer.IsBlocked.ShouldBeTrue();
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items.Take((int)written));

        _disk.Capacity = long.MaxValue;
        log.Writer.Write();
        log.Writer.Counters.Records.ShouldBeGreaterThan(5);
        (log.Writer.ItemsWritten, log.Writer.BufferedBytes).ShouldBe((20, 0));
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void What_a_failed_write_has_taken_is_given_back()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1));
        _disk.Capacity = _disk.Files.Sum(f => _disk.Read(f).Length) + 1_000;
        log.Append(TestLog.Mutation(2, valueBytes: 3_000));
        log.Writer.Write();
        log.Writer.IsBlocked.ShouldBeTrue();
        _disk.FreeBytes.ShouldBe(1_000);
        _disk.Capacity = long.MaxValue;
        log.Writer.Write();
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void Segments_leave_most_of_a_small_disk_to_the_snapshot()
    {
        _disk.Capacity = 40_000;
        var log = TestLog.Open(_disk, TestLog.Small with { FirstSegmentBytes = 500, SegmentBytes = 20_000 });
        while (log.Writer.Segments < 8)
        {
            log.Write(TestLog.Mutation(log.Items.Count + 1, valueBytes: 400));
            _disk.Run();
        }
        log.Writer.IsBlocked.ShouldBeFalse();
        // The spare one: a quarter of what was free, where twice the size of the one before would be all of it.
        _disk.Read(_disk.Files[^1]).Length.ShouldBeInRange(1_000, 5_000);
    }

    [Fact]
    public void The_log_leaves_the_next_snapshot_its_room_and_goes_on_when_that_has_made_some()
    {
        _disk.Capacity = 10_000;
        var log = TestLog.Open(_disk);
        log.Writer.SnapshotBytes = 4_000;
        for (var i = 1; log.Writer.Shortage is null; i++)
        {
            log.Write(TestLog.Mutation(i, valueBytes: 200));
            _disk.Run();
        }
        log.Writer.Shortage.ShouldContain("the next snapshot needs 4000");
        _disk.FreeBytes.ShouldBeInRange(4_000, 5_000);
        log.Writer.CanWrite.ShouldBeTrue();

        log.Snapshots.Begin(log.Writer.Written);
        _disk.Run();
        log.Snapshots.Complete([]);
        _disk.Run();
        log.Writer.Write();
        _disk.Run();
        log.Writer.Shortage.ShouldBeNull();
    }

    [Fact]
    public void The_reserve_grows_with_what_deletions_free_but_never_takes_the_last_of_the_disk()
    {
        _disk.Capacity = 10_000;
        var log = TestLog.Open(_disk);
        log.Writer.SnapshotBytes = 100_000;
        for (var i = 1; !log.Writer.IsBlocked; i++, log.Writer.SnapshotBytes -= 500)
        {
            log.Write(TestLog.Mutation(i, valueBytes: 20));
            _disk.Run();
        }

        _disk.FreeBytes.ShouldBeInRange(32, 300);
        log.Writer.HasRoomForFlush.ShouldBeTrue();
    }

    [Fact]
    public void A_start_without_room_for_a_segment_writes_into_its_reserve()
    {
        var settings = TestLog.Small with { FirstSegmentBytes = 20_000, SegmentBytes = 20_000 };
        _disk.Capacity = 26_000;
        TestLog.Open(_disk, settings).Write(TestLog.Mutation(1));
        var disk = _disk.Killed();
        disk.Capacity = 26_000;

        var log = TestLog.Open(disk, settings);
        log.Write(TestLog.Mutation(2));

        (log.Writer.IsBlocked, log.Writer.BufferedBytes).ShouldBe((false, 0));
        TestLog.Recover(disk.Killed()).Items.Count.ShouldBe(2);
    }

    [Fact]
    public void Writes_that_free_nothing_take_only_a_quarter_of_the_space_that_is_too_little_for_a_snapshot()
    {
        _disk.Capacity = 10_000;
        var log = TestLog.Open(_disk);
        log.Writer.SnapshotBytes = 12_000;
        for (var i = 1; i <= 40; i++)
        {
            log.Write(TestLog.Mutation(i, valueBytes: 200));
            _disk.Run();
        }
        log.Writer.IsBlocked.ShouldBeTrue();
        _disk.FreeBytes.ShouldBeGreaterThan(6_700);

        _disk.Capacity += 7_000;
        log.Writer.Write();
        _disk.Run();
        _disk.FreeBytes.ShouldBeGreaterThanOrEqualTo(12_000);
    }

    [Fact]
    public void A_segment_is_made_smaller_where_that_leaves_the_next_snapshot_its_room()
    {
        _disk.Capacity = 40_000;
        var log = TestLog.Open(_disk);
        // What is free suffices for the snapshot and a small segment, and never for one of the full size.
        for (var i = 1; i <= 200; i++)
        {
            log.Writer.SnapshotBytes = Math.Max(0, _disk.FreeBytes - 600);
            log.Write(TestLog.Mutation(i, valueBytes: 20));
            _disk.Run();
            log.Writer.IsBlocked.ShouldBeFalse();
        }
        log.Writer.Counters.SegmentsBegun.ShouldBeGreaterThan(2);
    }

    [Fact]
    public void A_full_disk_lets_less_wait_for_it()
    {
        var log = TestLog.Open(_disk, TestLog.Small with { BufferBytes = 4_000, BlockedBufferBytes = 1_000 });
        _disk.Capacity = _disk.Files.Sum(f => _disk.Read(f).Length);
        log.Append(TestLog.Mutation(1, valueBytes: 2_000));
        log.Writer.IsFull.ShouldBeFalse();
        log.Writer.Write();
        log.Writer.IsFull.ShouldBeTrue();
        _disk.Capacity = long.MaxValue;
        log.Writer.Write();
        log.Writer.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void A_next_segment_that_can_not_be_reserved_leaves_the_log_on_its_reserve_until_it_can()
    {
        _disk.Capacity = 600;
        var log = TestLog.Open(_disk);
        log.Writer.Shortage.ShouldNotBeNull();
        log.Writer.CanWrite.ShouldBeTrue();
        log.Write(TestLog.Mutation(1));
        _disk.Run();
        (log.Writer.IsBlocked, log.Writer.BufferedBytes).ShouldBe((false, 0));
        _disk.Capacity = 6_000;
        log.Writer.Write();
        _disk.Run();
        log.Writer.Shortage.ShouldBeNull();
        _disk.Files.ShouldContain(LogFormat.SegmentName(2));
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void A_disk_that_is_full_at_the_start_lets_the_log_begin_later()
    {
        _disk.Capacity = 100;
        var log = TestLog.Open(_disk);
        log.Writer.CanWrite.ShouldBeFalse();
        log.Writer.IsBlocked.ShouldBeTrue();
        log.Write(TestLog.Mutation(1));
        _disk.Capacity = 6_000;
        log.Writer.Write();
        _disk.Run();
        log.Writer.CanWrite.ShouldBeTrue();
        log.Writer.Write();
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }
}
