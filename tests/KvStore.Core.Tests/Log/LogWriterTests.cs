using KvStore.Core.Log;

namespace KvStore.Core.Tests.Log;

public sealed class LogWriterTests
{
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void What_was_written_is_there_after_a_restart_and_the_log_goes_on_in_a_new_segment()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1), TestLog.Mutation(2));
        log.Writer.Written.Segment.ShouldBe(1);

        var second = TestLog.Open(_disk.Killed());
        second.Items.ShouldBe(log.Items);
        second.Writer.Written.Segment.ShouldBe(3);
        second.Disk.DataFiles.ShouldBe([LogFormat.SegmentName(1), LogFormat.SegmentName(3), LogFormat.SegmentName(4)]);
        second.Disk.Read(LogFormat.SegmentName(1)).Length.ShouldBe((int)log.Writer.Written.Offset);
        second.Write(TestLog.Mutation(3));

        var third = TestLog.Recover(second.Disk.Killed());
        third.Items.ShouldBe(second.Items);
        third.Report.Cuts.ShouldBeEmpty();
    }

    [Fact]
    public void A_flush_is_one_record_whatever_was_appended()
    {
        var log = TestLog.Open(_disk);
        for (var i = 1; i <= 5; i++)
            log.Append(TestLog.Mutation(i));
        log.Writer.Write();
        log.Writer.BufferedBytes.ShouldBe(0);
        log.Writer.Counters.Records.ShouldBe(1);
        log.Writer.Write();
        log.Writer.Counters.Records.ShouldBe(1);
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void Freeing_the_buffer_after_a_load_loses_no_item()
    {
        var log = TestLog.Open(_disk, new LogSettings());
        log.Write(TestLog.Mutation(1, valueBytes: 100_000));
        for (var number = 2; number <= 3; number++)
        {
            log.Append(TestLog.Mutation(number));
            Tick();
            log.Writer.Write();
            Tick();
        }
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);

        void Tick()
        {
            for (var i = 0; i < 20; i++)
                log.Writer.Tick();
        }
    }

    [Fact]
    public void A_sync_covers_what_was_written_when_it_began_and_no_more()
    {
        var log = TestLog.Open(_disk);
        var first = log.Write(TestLog.Mutation(1))[0];
        log.Writer.BeginSync().ShouldBeTrue();
        log.Writer.BeginSync().ShouldBeFalse();
        var second = log.Write(TestLog.Mutation(2))[0];
        log.Writer.Synced.ShouldBeLessThan(first);
        log.Writer.ItemsSynced.ShouldBe(0);
        _disk.Run();
        log.Writer.Synced.ShouldBe(first);
        log.Writer.ItemsSynced.ShouldBe(1);
        log.Writer.ItemsWritten.ShouldBe(2);
        log.Writer.BeginSync().ShouldBeTrue();
        _disk.Run();
        log.Writer.Synced.ShouldBe(second);
        log.Writer.BeginSync().ShouldBeFalse();
    }

    [Fact]
    public void Segments_change_and_nothing_that_is_appended_meanwhile_is_lost()
    {
        var log = TestLog.Open(_disk);
        var held = 0;
        for (var i = 1; i <= 200; i++)
        {
            var couldWrite = log.Writer.CanWrite;
            log.Append(TestLog.Mutation(i));
            log.Writer.ItemsAppended.ShouldBe(i);
            log.Writer.Write();
            if (!couldWrite)
            {
                held++;
                log.Writer.ItemsWritten.ShouldBeLessThan(i);
            }
            if (i % 3 == 0)
                _disk.RunOne();
        }
        _disk.Run();
        log.Writer.Write();
        held.ShouldBeGreaterThan(0);
        log.Writer.BufferedBytes.ShouldBe(0);
        log.Writer.Segments.ShouldBeGreaterThan(5);
        var recovered = TestLog.Recover(_disk.Killed());
        recovered.Items.ShouldBe(log.Items);
        recovered.Report.Segments.ShouldBe(log.Writer.Segments);
    }

    [Fact]
    public void A_segment_gets_its_first_record_after_the_one_before_was_synced_with_its_seal()
    {
        var log = TestLog.Open(_disk);
        var number = 0;
        while (log.Writer.Written.Segment == 1)
        {
            if (log.Writer.CanWrite)
                log.Write(TestLog.Mutation(++number));
            _disk.RunOne();
        }
        // Power is lost at once, though the owner never asked for a sync.
        for (var seed = 0; seed < 20; seed++)
        {
            var recovered = TestLog.Recover(_disk.PowerLost(new Random(seed)), out var tail);
            recovered.Items.ShouldBe(log.Items);
            tail.End.ShouldBe(log.Writer.Written);
        }
    }

    [Fact]
    public void A_log_reserves_little_for_two_keys_and_twice_as_much_each_time_that_was_not_enough()
    {
        var settings = TestLog.Small with { FirstSegmentBytes = 1_000, SegmentBytes = 6_000 };
        var log = TestLog.Open(_disk, settings);
        Reserved().ShouldBe([1_000, 2_000]);
        log.Write(TestLog.Mutation(1), TestLog.Mutation(2));
        _disk.Run();
        Reserved().ShouldBe([1_000, 2_000]);
        while (log.Writer.Segments < 5)
        {
            log.Write(TestLog.Mutation(log.Items.Count + 1, valueBytes: 400));
            _disk.Run();
        }
        // A segment is full when it has passed its size.
        Reserved()[^2..].ShouldBe([6_000, 6_000]);
        Reserved()[..^2].Zip([1_000, 2_000, 4_000], static (full, size) => full - size)
            .ShouldAllBe(static beyond => beyond >= 0 && beyond < 1_000);
        TestLog.Open(_disk.Killed(), settings).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void A_record_may_be_larger_than_a_segment()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1, valueBytes: 5_000));
        _disk.Run();
        log.Writer.Written.Segment.ShouldBe(2);
        log.Write(TestLog.Mutation(2, valueBytes: 1_000_000));
        _disk.Run();
        log.Write(TestLog.Mutation(3));
        TestLog.Recover(_disk.Killed()).Items.ShouldBe(log.Items);
    }

    [Fact]
    public void After_a_failed_sync_nothing_is_acknowledged_written_or_synced_any_more()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1));
        log.Sync();
        var synced = log.Writer.Synced;
        var written = log.Write(TestLog.Mutation(2))[0];
        _disk.FailSyncOf = "log-";
        log.Writer.BeginSync();
        _disk.Run();
        log.Writer.Failure.ShouldBeOfType<IOException>();
        log.Writer.Synced.ShouldBe(synced);
        log.Writer.CanWrite.ShouldBeFalse();
        log.Append(TestLog.Mutation(3));
        log.Writer.Write().ShouldBe(written);
        log.Writer.BeginSync().ShouldBeFalse();
        log.Writer.WriteCleanStop().ShouldBeFalse();
        _disk.Requests.ShouldBeEmpty();
    }

    [Fact]
    public void A_sync_that_fails_at_the_change_of_segments_stops_the_log_too()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1, valueBytes: 600));
        _disk.RunOne();
        log.Writer.CanWrite.ShouldBeFalse();
        _disk.FailSyncOf = "log-";
        _disk.Run();
        log.Writer.Failure.ShouldNotBeNull();
        log.Writer.Written.Segment.ShouldBe(1);
    }

    [Fact]
    public void A_tail_that_can_not_be_synced_is_not_built_upon()
    {
        TestLog.Open(_disk).Write(TestLog.Mutation(1));
        var disk = _disk.Killed();
        disk.FailSyncOf = "log-";
        var log = TestLog.Open(disk);
        log.Writer.Failure.ShouldNotBeNull();
        log.Writer.CanWrite.ShouldBeFalse();
        disk.Files.ShouldNotContain(LogFormat.SegmentName(3));
    }

    [Fact]
    public void A_clean_stop_is_told_until_the_next_start_whether_or_not_that_one_writes()
    {
        var log = TestLog.Open(_disk);
        log.Write(TestLog.Mutation(1));
        log.Append(TestLog.Mutation(2));
        log.Writer.WriteCleanStop().ShouldBeTrue();
        log.Sync();
        log.Writer.CanWrite.ShouldBeFalse();
        log.Append(TestLog.Mutation(3));
        log.Writer.Write().ShouldBe(log.Writer.Synced);
        log.Items.RemoveAt(2);

        var second = TestLog.Open(_disk.Killed());
        second.Report.StoppedCleanly.ShouldBeTrue();
        second.Items.ShouldBe(log.Items);
        TestLog.Recover(second.Disk.Killed()).Report.StoppedCleanly.ShouldBeFalse();
    }

    [Fact]
    public void Truncating_deletes_the_segments_before_and_the_owner_is_asked_to_stop_when_much_waits()
    {
        var log = TestLog.Open(_disk, TestLog.Small with { BufferBytes = 100 });
        for (var i = 1; i <= 100; i++)
        {
            log.Write(TestLog.Mutation(i));
            _disk.Run();
        }
        var segments = log.Writer.Segments;
        log.Writer.Truncate(log.Writer.Written);
        _disk.Run();
        log.Writer.Segments.ShouldBe(1);
        log.Writer.Counters.SegmentsDeleted.ShouldBe(segments - 1);
        _disk.DataFiles.Count.ShouldBe(2);
        log.Writer.IsFull.ShouldBeFalse();
        log.Append(TestLog.Mutation(101, valueBytes: 100));
        log.Writer.IsFull.ShouldBeTrue();
    }

    private List<int> Reserved() => [.. _disk.DataFiles.Select(name => _disk.Read(name).Length)];
}
