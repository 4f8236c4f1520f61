using KvStore.Core.Log;

namespace KvStore.Core.Tests.Log;

public sealed class ShortenedLogTests
{
    private const string Marker = "current-000000000001-512";

    private static readonly string First = LogFormat.SegmentName(1);

    private readonly MemoryDisk _disk = new();
    private readonly TestLog _log;

    public ShortenedLogTests()
    {
        _log = TestLog.Open(_disk);
        _log.Write(TestLog.Mutation(1), TestLog.Mutation(2));
        _log.Sync();
    }

    [Fact]
    public void A_segment_that_was_cut_at_any_byte_of_its_records_stops_the_start()
    {
        for (var length = 0; length < _log.Writer.Written.Offset; length++)
            Should.Throw<CorruptLogException>(() => TestLog.Recover(CutTo(length))).File.ShouldBe(First);
    }

    [Fact]
    public void A_segment_that_lost_only_unused_space_opens() =>
        TestLog.Recover(CutTo(_log.Writer.Written.Offset + sizeof(int))).Items.ShouldBe(_log.Items);

    [Fact]
    public void A_cut_needs_to_be_accepted_only_once()
    {
        var accepted = TestLog.Open(CutTo(_log.Writer.Written.Offset - 1), acceptDamage: true);

        accepted.Report.Cuts.ShouldHaveSingleItem().ShouldContain("truncated from at least 512 bytes");
        TestLog.Recover(accepted.Disk.Killed()).Items.ShouldBe(_log.Items[..1]);
    }

    [Fact]
    public void The_loss_of_all_segments_since_the_last_start_stops_the_next_until_it_is_accepted()
    {
        var second = TestLog.Open(_disk.Killed());
        second.Write(TestLog.Mutation(3));
        second.Sync();
        var disk = WithoutSegments(second.Disk, from: 2);

        Should.Throw<CorruptLogException>(() => TestLog.Recover(disk)).What.ShouldStartWith("the end of the log is");
        TestLog.Recover(TestLog.Open(disk, acceptDamage: true).Disk.Killed()).Items.ShouldBe(_log.Items);
    }

    [Fact]
    public void The_loss_of_all_files_is_reported_once()
    {
        var emptied = TestLog.Open(WithoutSegments(_disk, from: 1));

        emptied.Report.Cuts.ShouldHaveSingleItem().ShouldContain("has lost its data");
        TestLog.Recover(emptied.Disk.Killed()).Report.Cuts.ShouldBeEmpty();
    }

    [Fact]
    public void A_folder_opens_after_a_release_without_markers_has_written_to_it()
    {
        _disk.Files.ShouldContain(Marker);
        var older = TestLog.Open(_disk.Killed());
        older.Write(TestLog.Mutation(3));
        older.Disk.Remove("current-000000000003-512");

        TestLog.Recover(older.Disk).Items.ShouldBe(older.Items);
        older.Disk.Put(Marker, []);
        TestLog.Recover(older.Disk).Items.ShouldBe(older.Items);
    }

    [Fact]
    public void A_marker_that_found_no_space_is_written_before_the_next_sync()
    {
        var log = TestLog.Open(new MemoryDisk(), run: false);
        log.Disk.RunOne();
        log.Disk.Capacity = 0;
        log.Disk.Run();
        log.Disk.Files.ShouldNotContain(Marker);
        log.Disk.Capacity = long.MaxValue;

        log.Write(TestLog.Mutation(1));
        log.Sync();

        log.Disk.Files.ShouldContain(Marker);
    }

    private MemoryDisk CutTo(long length)
    {
        var disk = _disk.Killed();
        disk.Put(First, disk.Read(First)[..(int)length]);
        return disk;
    }

    private static MemoryDisk WithoutSegments(MemoryDisk running, long from)
    {
        var disk = running.Killed();
        foreach (var name in disk.Files.Where(name => LogFormat.TrySegment(name, out var number) && number >= from))
            disk.Remove(name);
        return disk;
    }
}
