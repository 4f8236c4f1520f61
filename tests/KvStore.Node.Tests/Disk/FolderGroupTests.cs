using KvStore.Engine;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class FolderGroupTests : IDisposable
{
    private const string OfG1 = "kvstore data folder\nversion 1\nreplica 0000000000000007\ncrc32c af2e2769\n";
    private const string OfG2 = "kvstore data folder\nversion 2\nreplica 0000000000000007\ngroup g2\ncrc32c c3328353\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    private string Identity => Path.Combine(_folder.FullName, "identity");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("g1", OfG1, "g2")]
    [InlineData("g2", OfG2, "g1")]
    public void A_folder_records_its_group_and_is_refused_for_another(string group, string text, string other)
    {
        using var disk = new FileDisk(_folder.FullName);
        FolderIdentity.Find(disk.Folder).ShouldBeNull();
        disk.Identify(new(7), group);
        Should.Throw<DataFolderException>(() => disk.Identify(new(8), other))
            .Message.ShouldContain($"belongs to group '{group}', but the node is configured for group '{other}'");
        File.ReadAllText(Identity).ShouldBe(text);
        disk.Identify(new(8), group).ShouldBe(new FolderIdentity(new(7), IsNew: false) { Group = group });
    }

    [Theory]
    [InlineData("group g3\n")]
    [InlineData("")]
    public void An_edited_group_is_refused(string line)
    {
        File.WriteAllText(Identity, OfG2.Replace("group g2\n", line, StringComparison.Ordinal));
        Should.Throw<DataFolderException>(() => FolderIdentity.Find(_folder.FullName)).Message.ShouldContain("damaged");
    }

    [Fact]
    public async Task A_node_in_its_callers_system_needs_the_role_and_the_folder_of_its_group()
    {
        var system = ActorSystem.Create("kvstore", NodeFixture.Configuration());
        try
        {
            var runtime = ActorEngine.Use(system);
            var named = NodeSettings.From(NodeFixture.Configuration("kv.group = g2"));
            Should.Throw<NodeSettingsException>(() => new StoreNode(runtime, named, default, TimeProvider.System))
                .Message.ShouldContain("its only group role must be 'kv-group-g2'");
            using var disk = new FileDisk(_folder.FullName);
            disk.Identify(new(7), "g2");
            Should.Throw<DataFolderException>(() => new StoreNode(runtime, new(), default, TimeProvider.System, disk))
                .Message.ShouldContain("belongs to group 'g2'");
        }
        finally
        {
            await system.Terminate();
        }
    }
}
