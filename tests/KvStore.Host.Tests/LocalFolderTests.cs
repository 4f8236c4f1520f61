using System.Collections;
using KvStore.Host.Local;

namespace KvStore.Host.Tests;

public sealed class LocalFolderTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("kv-local-").FullName;

    private string Own => Path.Combine(_root, "kvstore", "local");

    private string Earlier => Path.Combine(_root, "data");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void The_data_of_an_earlier_release_is_used_until_there_is_a_folder_of_its_own()
    {
        AddNode(Earlier);
        var (folder, note) = Choose();
        folder.ShouldBe(Earlier);
        note.ShouldNotBeNull().ShouldStartWith("using ./data");
        AddNode(Own);
        Choose().ShouldBe((Own, null));
    }

    [Fact]
    public void A_data_folder_of_another_program_is_left_alone()
    {
        Directory.CreateDirectory(Earlier);
        Choose().ShouldBe((Own, null));
    }

    [Fact]
    public void A_folder_that_the_user_sets_wins()
    {
        AddNode(Earlier);
        Choose("kv.data-folder=\"/srv/kv\"").ShouldBe((Path.GetFullPath("/srv/kv"), null));
    }

    private static void AddNode(string folder) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(folder, "n1")).FullName, "identity"), "");

    private (string Folder, string? Note) Choose(params IReadOnlyList<string> set) =>
        (LocalFolder.Choose(ref set, new Hashtable { ["XDG_STATE_HOME"] = _root }, _root, out var note), note);
}
