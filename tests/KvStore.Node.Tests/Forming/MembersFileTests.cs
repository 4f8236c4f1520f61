using KvStore.Node.Disk;
using KvStore.Node.Forming;

namespace KvStore.Node.Tests.Forming;

/// <summary>The addresses that a data folder remembers.</summary>
public sealed class MembersFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-members-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void They_apply_only_to_the_same_address_and_seeds_and_damaged_lines_are_ignored()
    {
        using (var first = new FileDisk(_folder.FullName))
            new MembersFile(first, Node(2), [Node(1)]).Write([Node(3), Node(4)]);
        File.AppendAllText(Path.Combine(_folder.FullName, MembersFile.Name), "\0x\n\nakka.tcp://kv@\n");
        using var disk = new FileDisk(_folder.FullName);

        new MembersFile(disk, Node(2), [Node(1)]).Read().ShouldBe([Node(3), Node(4)]);
        new MembersFile(disk, Node(9), [Node(1)]).Read().ShouldBeEmpty();
        new MembersFile(disk, Node(2), [Node(9)]).Read().ShouldBeEmpty();
    }

    [Fact]
    public void A_file_that_is_cut_or_overwritten_from_any_byte_gives_no_other_address()
    {
        Address[] members = [Node(25530), Node(25540)];
        using (var first = new FileDisk(_folder.FullName))
            new MembersFile(first, Node(2), [Node(1)]).Write(members);
        using var disk = new FileDisk(_folder.FullName);
        var (path, random) = (disk.PathOf(MembersFile.Name), new Random(1));
        var intact = File.ReadAllBytes(path);

        for (var length = 0; length < intact.Length; length++)
        {
            var garbage = new byte[intact.Length - length];
            random.NextBytes(garbage);
            foreach (var end in (byte[][])[[], new byte[garbage.Length], garbage])
            {
                File.WriteAllBytes(path, [.. intact[..length], .. end]);
                new MembersFile(disk, Node(2), [Node(1)]).Read().ShouldBeSubsetOf(members);
            }
        }
    }

    [Fact]
    public void Seeds_that_a_placement_added_do_not_count_as_configured() => PlacedSeeds
        .Configured(ConfigurationFactory.ParseString($"{PlacedSeeds.Path} = [\"{Node(3)}\"]"), [Node(1), Node(3)])
        .ShouldBe([Node(1)]);

    private static Address Node(int port) => new("akka.tcp", "kv", "127.0.0.1", port);
}
