using KvStore.Host.Local;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Tests;

public sealed class LocalGroupsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Consecutive_nodes_share_a_group()
    {
        var groups = Groups(6, 2);
        Enumerable.Range(0, 6).Select(groups.GroupOf).ShouldBe(["g1", "g1", "g1", "g2", "g2", "g2"]);
        groups.Size.ShouldBe(3);
    }

    [Theory]
    [InlineData(5, 2)]
    [InlineData(3, 0)]
    [InlineData(3, -1)]
    [InlineData(2, 4)]
    public void Counts_that_do_not_divide_are_refused(int nodes, int groups) =>
        Arguments(nodes, groups).Refusal.ShouldNotBeNull().ShouldContain($"does not divide {nodes} nodes");

    [Fact]
    public void A_cluster_can_grow_but_its_folders_cannot_change_groups()
    {
        Store("g1", "g1", "g2", "g2");
        Groups(4, 2).Check(_folder.FullName).ShouldBeNull();
        Groups(6, 3).Check(_folder.FullName).ShouldBeNull();
        Groups(2, 1).Check(_folder.FullName).ShouldNotBeNull().ShouldContain("nodes of g2, which are not started");
        Should.Throw<DataFolderException>(() => Groups(4, 1).Check(_folder.FullName))
            .Message.ShouldContain("belongs to group g2, but this command would put it into g1");
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Too_few_nodes_for_a_majority_of_the_replication_factor_do_not_wait_for_one(int nodes, bool isOff)
    {
        var settings = new NodeSettings { Replica = new() { Group = new() { ReplicationFactor = 5 } } };

        new LocalGroups(Arguments(nodes, 1), settings).Defaults
            .Contains("kv.cluster.wait-for-majority=off", StringComparer.Ordinal).ShouldBe(isOff);
    }

    private static LocalArguments Arguments(int nodes, int groups) =>
        new(nodes, 0, 0, [], Verbose: false) { Groups = groups };

    private static LocalGroups Groups(int nodes, int groups) => new(Arguments(nodes, groups), new NodeSettings());

    private void Store(params string[] groups)
    {
        foreach (var (index, group) in groups.Index())
        {
            using var disk = new FileDisk(Path.Combine(_folder.FullName, $"n{index + 1}"));
            disk.Identify(new(1), group);
        }
    }
}
