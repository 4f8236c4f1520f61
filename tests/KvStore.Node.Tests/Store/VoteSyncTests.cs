using System.Buffers.Binary;
using KvStore.Core.Log;
using KvStore.Node.Tests.Disk;

namespace KvStore.Node.Tests.Store;

/// <summary>A vote under the policies that do not sync each write.</summary>
public sealed class VoteSyncTests : NodeSpec
{
    // The layout of a log record.
    private const int FrameBytes = 8;

    // The offset of the mark in a segment's header.
    private const int MarkAt = 52;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-vote-").FullName;

    [Theory]
    [InlineData("interval")]
    [InlineData("never")]
    public async Task A_vote_waits_for_one_sync_whose_end_the_header_marks(string fsync)
    {
        var (disk, clock) = (new FaultyDisk(_folder), new HeldClock());
        await using var node = await StartNodeAsync(
            $"kv.durability = on, kv.data-folder = \"{_folder}\", kv.log.fsync = {fsync}",
            disk: (disk, disk.Replica),
            time: clock);
        (await node.TalkAsync("CONSISTENCY linearizable\nSET before 1\n")).ShouldBe("OK\nOK\n");
        // A clock reservation that ran out would need a sync of its own.
        clock.Stop();
        disk.HoldSyncsAfterThatOf("voted");

        var replies = await node.TalkAsync("CONSISTENCY linearizable\nSET voted 1\n");
        var segment = FirstSegmentOf(disk);
        disk.ReleaseSyncs();
        clock.Resume();

        replies.ShouldBe("OK\nOK\n");
        var tail = RecordsOf(segment).First(static record => record.Bytes.AsSpan().IndexOf("voted"u8) >= 0);
        BinaryPrimitives.ReadInt32LittleEndian(segment.AsSpan(MarkAt))
            .ShouldBeGreaterThanOrEqualTo(tail.Offset + tail.Bytes.Length);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    private static byte[] FirstSegmentOf(FaultyDisk disk)
    {
        using var file = disk.Open(LogFormat.SegmentName(1));
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }

    private static List<(int Offset, byte[] Bytes)> RecordsOf(byte[] bytes)
    {
        var records = new List<(int, byte[])>();
        for (var at = LogHeader.Size; BitConverter.ToInt32(bytes, at) is > 0 and var length; at += FrameBytes + length)
            records.Add((at, bytes[at..(at + FrameBytes + length)]));
        return records;
    }
}
