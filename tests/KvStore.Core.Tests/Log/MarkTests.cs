using System.Buffers.Binary;
using KvStore.Core.Log;

namespace KvStore.Core.Tests.Log;

/// <summary>The ends of syncs that the segment's header and the marker store apart from the records.</summary>
public sealed class MarkTests
{
    private const string Marker = "current-000000000001-512";
    private const int SecondCopyAt = 4096;

    private static readonly string First = LogFormat.SegmentName(1);

    private readonly MemoryDisk _disk = new();
    private readonly TestLog _log;

    public MarkTests()
    {
        _log = TestLog.Open(_disk);
        _log.Write(TestLog.Mutation(1), TestLog.Mutation(2));
        _log.Writer.Owner = new(new ReplicaId(0x1234), LastEntry: 7);
        _log.Writer.RequestMark();
        _log.Sync();
    }

    [Fact]
    public void The_marks_have_their_stored_form()
    {
        Convert.ToHexString(Read(First, VoteMark.At, VoteMark.Size)).ShouldBe("E00000005382232E");
        Convert.ToHexString(Read(Marker, 0, 36))
            .ShouldBe("0100000000000000E00000000000000034120000000000000700000000000000FC75F166");
        Read(Marker, SecondCopyAt, 36).ShouldBe(Read(Marker, 0, 36));
    }

    [Fact]
    public void A_marked_header_has_the_checksum_that_release_0_7_0_expects()
    {
        var header = Read(First, 0, LogHeader.Size);

        BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(60)).ShouldBe(Crc32c.Of(header.AsSpan(0, 60)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(SecondCopyAt)]
    public void Zeros_from_any_byte_of_the_synced_records_on_are_damage_while_one_copy_is_left(int lostCopy)
    {
        for (var from = LogHeader.Size; from < _log.Writer.Written.Offset; from++)
        {
            var disk = Zeroed(Zeroed(_disk.Killed(), Marker, lostCopy, 512), First, from, 512 - from);

            Should.Throw<CorruptLogException>(() => TestLog.Recover(disk)).What.ShouldContain("the log was synced");
        }
    }

    [Fact]
    public void Without_the_marker_they_leave_a_doubt()
    {
        var disk = Zeroed(_disk.Killed(), Marker, 0, 2 * SecondCopyAt);
        TestLog.Recover(disk).Report.IsEndInDoubt.ShouldBeFalse();

        TestLog.Recover(Zeroed(disk, First, LogHeader.Size, 400)).Report.IsEndInDoubt.ShouldBeTrue();
    }

    [Fact]
    public void A_torn_mark_leaves_a_doubt_and_every_record()
    {
        var log = TestLog.Recover(Zeroed(_disk.Killed(), First, VoteMark.At + 4, 4));

        log.Items.ShouldBe(_log.Items);
        log.Report.IsEndInDoubt.ShouldBeTrue();
    }

    [Fact]
    public void The_owner_outlasts_a_start_that_syncs_nothing()
    {
        TestLog.Recover(TestLog.Open(_disk.Killed()).Disk.Killed(), out var tail);

        tail.Owner.ShouldBe(_log.Writer.Owner);
    }

    private static MemoryDisk Zeroed(MemoryDisk disk, string name, int offset, int count)
    {
        using var file = disk.Open(name);
        file.Write(offset, new byte[count]);
        return disk;
    }

    private byte[] Read(string name, int offset, int count) => _disk.Read(name)[offset..(offset + count)];
}
