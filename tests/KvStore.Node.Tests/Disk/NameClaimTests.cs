using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>Nodes with the same settings get different names, and find their folders again.</summary>
public sealed class NameClaimTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("kvstore-names-");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void Nodes_take_the_latest_free_folders_and_then_new_names()
    {
        foreach (var (day, name) in "node node-0000000b n1".Split(' ').Index())
        {
            using var file = File.OpenHandle(
                Path.Combine(_root.CreateSubdirectory(name).FullName, "log"), FileMode.Create, FileAccess.Write);
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddDays(day));
        }
        NameClaim.Take(_root.FullName).Dispose();

        using var first = NameClaim.Take(_root.FullName);
        using var second = NameClaim.Take(_root.FullName);
        using var third = NameClaim.Take(_root.FullName);

        (first.Name, second.Name).ShouldBe(("node-0000000b", "node"));
        third.Name.ShouldMatch("^node-(?!0000000b)[0-9a-f]{8}$");
    }
}
