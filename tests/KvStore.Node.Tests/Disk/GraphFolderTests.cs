using KvStore.Node.Search;

namespace KvStore.Node.Tests.Disk;

public sealed class GraphFolderTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("kv-graphs");
    private readonly List<string> _warnings = [];
    private readonly GraphFolder _folder;

    public GraphFolderTests()
    {
        _folder = new(_data.FullName, static () => 1_000, _warnings.Add);
        _folder.Write(1, 1, static file => file.WriteByte(7));
    }

    private FileInfo[] Files => _data.GetFiles("*", SearchOption.AllDirectories);

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public void A_full_disk_leaves_the_old_file_and_one_warning()
    {
        _folder.Write(1, 500, static file => file.WriteByte(8));
        _folder.Write(1, 1, static _ => throw new IOException("No space left on device"));

        File.ReadAllBytes(Files.Single().FullName).ShouldBe([7]);
        _warnings.Single().ShouldContain("nearly full");
    }

    [Fact]
    public void A_rejected_file_is_logged_and_a_missing_one_is_not()
    {
        _folder.Read(1, static file => throw new InvalidDataException($"it has format {file.ReadByte()}"));
        _folder.Read(2, static _ => throw new InvalidDataException());

        _warnings.Single().ShouldEndWith("0000000000000001.kvg is ignored and will be rebuilt: it has format 7");
    }

    [Fact]
    public void Other_graphs_are_deleted_and_the_folder_with_the_last()
    {
        _folder.Write(2, 1, static _ => { });
        _folder.Retain(new HashSet<ulong> { 2 });
        Files.Single().Name.ShouldBe("0000000000000002.kvg");

        _folder.Retain(new HashSet<ulong>());
        _data.GetFileSystemInfos().ShouldBeEmpty();
    }

    [Fact]
    public void A_closed_folder_does_not_change()
    {
        _folder.Close();
        _folder.Retain(new HashSet<ulong>());
        _folder.Write(2, 1, static _ => { });

        Files.Single().Name.ShouldBe("0000000000000001.kvg");
    }
}
