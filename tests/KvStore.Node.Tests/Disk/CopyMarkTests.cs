using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class CopyMarkTests : IDisposable
{
    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory("kv-copy-");

    public CopyMarkTests()
    {
        using var disk = new FileDisk(Folder);
        disk.Identify(new ReplicaId(7));
        File.WriteAllText(Segment(1), "records");
        disk.MarkAsOriginal();
    }

    private string Folder => Path.Combine(_parent.FullName, "n1");

    public void Dispose() => _parent.Delete(recursive: true);

    [Fact]
    public void A_folder_that_was_renamed_is_no_copy()
    {
        Directory.Move(Folder, Folder + "-moved");

        IsCopy(Folder + "-moved").ShouldBeFalse();
    }

    [Fact]
    public void A_restored_log_makes_the_folder_a_copy_until_that_is_in_the_log()
    {
        File.SetLastWriteTimeUtc(Segment(1), File.GetLastWriteTimeUtc(Segment(1)).AddHours(-1));

        IsCopy(Folder).ShouldBeTrue();
        File.WriteAllText(Segment(2), "the start ends before its first sync");
        IsCopy(Folder).ShouldBeTrue();

        using (var disk = new FileDisk(Folder))
            disk.MarkAsOriginal();
        IsCopy(Folder).ShouldBeFalse();
    }

    private static bool IsCopy(string folder)
    {
        using var disk = new FileDisk(folder);
        return disk.IsCopy();
    }

    private string Segment(long number) => Path.Combine(Folder, LogFormat.SegmentName(number));
}
