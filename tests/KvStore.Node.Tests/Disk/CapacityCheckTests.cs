using KvStore.Core.Log;
using KvStore.Node.Observation;

namespace KvStore.Node.Tests.Disk;

public sealed class CapacityCheckTests : IDisposable
{
    private const long Mb = 1 << 20;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-capacity-");

    [Theory]
    [InlineData(200, 200, false, "^$")]
    [InlineData(400, 0, false, "^kv.limits.memory is 400 MiB, which is more than the 200 MiB that the disk of this")]
    [InlineData(0, 216, false, "^the snapshot and the log have 216 MiB, which is more than the 200 MiB")]
    [InlineData(200, 200, true, "^kv.limits.memory .* the 150 MiB .*\nthe snapshot and the log .* the 150 MiB")]
    public void The_limit_and_the_data_are_compared_with_the_disk(
        long limitMb, long recordMb, bool hasPeers, string expected)
    {
        var warnings = CapacityCheck.Warnings(limitMb * Mb, new FolderSize(604 * Mb, recordMb * Mb), hasPeers);

        string.Join('\n', warnings).ShouldMatch(expected);
    }

    [Fact]
    public void The_unused_end_of_a_segment_is_not_data()
    {
        var records = Enumerable.Repeat((byte)1, (int)Mb).ToArray();
        File.WriteAllBytes(Path.Combine(_folder.FullName, LogFormat.SnapshotName(1)), records);
        File.WriteAllBytes(
            Path.Combine(_folder.FullName, LogFormat.SegmentName(1)), [.. records, .. new byte[7 * Mb]]);

        var size = CapacityCheck.Measure(_folder.FullName).ShouldNotBeNull();

        size.RecordBytes.ShouldBeInRange((2 * Mb) - 70_000, 2 * Mb);
    }

    [Fact]
    public void A_folder_that_does_not_exist_yet_has_the_disk_of_its_parent()
    {
        var size = CapacityCheck.Measure(Path.Combine(_folder.FullName, "data", "n1")).ShouldNotBeNull();

        (size.DiskBytes > 0, size.RecordBytes).ShouldBe((true, 0));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
