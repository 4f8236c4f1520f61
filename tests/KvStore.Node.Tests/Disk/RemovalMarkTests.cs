using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class RemovalMarkTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-removed-");

    [Fact]
    public void No_node_starts_on_the_folder_of_a_removed_one()
    {
        using (var disk = new FileDisk(_folder.FullName))
        {
            disk.Identify(new(1), "g1");
            RemovalMark.Write(disk).ShouldBeNull();
        }

        using var again = new FileDisk(_folder.FullName);
        Should.Throw<DataFolderException>(() => again.Identify(new(2), "g1"))
            .Message.ShouldContain("start it with an empty folder");
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
