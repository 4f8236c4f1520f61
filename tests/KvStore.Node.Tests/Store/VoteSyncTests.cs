using System.Buffers.Binary;
using KvStore.Core.Log;
using KvStore.Node.Tests.Disk;

namespace KvStore.Node.Tests.Store;

/// <summary>A vote under the policies that do not sync each write.</summary>
public sealed class VoteSyncTests : NodeSpec
{
    // The layout of a log record.
    private const int FrameBytes = 8;
    private const int SyncedOffsetAt = 21;
    private const int HeadBytes = 29;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-vote-").FullName;

    [Theory]
    [InlineData("interval")]
    [InlineData("never")]
    public async Task A_vote_waits_for_one_sync_and_follows_a_claim_of_it(string fsync)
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
        var records = RecordsOf(disk);
        disk.ReleaseSyncs();
        clock.Resume();

        replies.ShouldBe("OK\nOK\n");
        var tail = records.First(static record => record.Bytes.AsSpan().IndexOf("voted"u8) >= 0);
        var claim = records.First(
            record => BinaryPrimitives.ReadInt64LittleEndian(record.Bytes.AsSpan(SyncedOffsetAt)) > tail.Offset);
        claim.Bytes.Length.ShouldBe(HeadBytes, "the claim must not wait for the commit");
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    private static List<(int Offset, byte[] Bytes)> RecordsOf(FaultyDisk disk)
    {
        using var file = disk.Open(LogFormat.SegmentName(1));
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        var records = new List<(int, byte[])>();
        for (var at = LogHeader.Size; BitConverter.ToInt32(bytes, at) is > 0 and var length; at += FrameBytes + length)
            records.Add((at, bytes[at..(at + FrameBytes + length)]));
        return records;
    }
}
