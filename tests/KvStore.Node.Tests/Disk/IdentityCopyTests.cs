using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>A folder of group g2, whose identity or its copy is damaged between two starts.</summary>
public sealed class IdentityCopyTests : IDisposable
{
    private static readonly FolderIdentity Own = new(new(7), IsNew: false) { Group = "g2" };
    private static readonly ReplicaId Other = new(8);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-identity-").FullName;
    private readonly FileDisk _disk;
    private readonly byte[] _intact;

    public IdentityCopyTests()
    {
        _disk = new(_folder);
        _disk.Identify(Own.Replica, Own.Group);
        _intact = File.ReadAllBytes(Identity);
    }

    private string Identity => Path.Combine(_folder, "identity");

    private string Copy => Path.Combine(_folder, "identity.copy");

    public void Dispose()
    {
        _disk.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("identity.copy")]
    public void Either_file_is_restored_from_the_other(string name)
    {
        var (path, header) = (Path.Combine(_folder, name), WriteHeader(LogFileKind.Segment, Own.Replica));
        foreach (var damaged in (byte[][])[[], _intact[..^1], new byte[_intact.Length], header, new byte[8192]])
        {
            File.WriteAllBytes(path, damaged);
            FolderIdentity.Find(_folder).ShouldBe(Own);
            File.ReadAllBytes(path).ShouldBe(damaged);

            Identify().ShouldBe(Own);

            File.ReadAllBytes(path).ShouldBe(_intact);
        }
    }

    [LinuxFact]
    public void An_identity_that_the_disk_cannot_read_is_restored()
    {
        // Reading the first byte of this file fails with EIO, as a bad sector does.
        File.Delete(Identity);
        File.CreateSymbolicLink(Identity, "/proc/self/mem");

        Identify().ShouldBe(Own);

        File.ReadAllBytes(Identity).ShouldBe(_intact);
    }

    [Fact]
    public void A_missing_identity_beside_a_log_is_restored_with_its_group_and_age()
    {
        var createdAt = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        WriteHeader(LogFileKind.Segment, Own.Replica);
        File.SetLastWriteTimeUtc(Identity, createdAt);
        File.Delete(Copy);
        Identify();
        File.Delete(Identity);
        FolderIdentity.CreatedAt(_folder).ShouldBe(createdAt);

        Should.Throw<DataFolderException>(() => NodeFolder.Identify(_disk, NodeIdentity.Create(), "g1"))
            .Message.ShouldContain("belongs to group 'g2'");
        Identify().ShouldBe(Own);

        File.GetLastWriteTimeUtc(Identity).ShouldBe(createdAt);
    }

    [Fact]
    public void A_folder_that_was_emptied_but_for_the_copy_is_new()
    {
        File.Delete(Identity);
        FolderIdentity.Exists(_folder).ShouldBeFalse();

        _disk.Identify(Other).ShouldBe(new FolderIdentity(Other, IsNew: true));

        File.ReadAllBytes(Copy).ShouldBe(File.ReadAllBytes(Identity));
    }

    [Fact]
    public void A_copy_of_another_identity_is_replaced()
    {
        File.Delete(Identity);
        _disk.Identify(Other);
        File.WriteAllBytes(Identity, _intact);

        Identify().ShouldBe(Own);

        File.ReadAllBytes(Copy).ShouldBe(_intact);
    }

    [Theory]
    [InlineData(LogFileKind.Segment)]
    [InlineData(LogFileKind.Snapshot)]
    public void A_copy_that_a_header_contradicts_is_not_used(LogFileKind kind)
    {
        File.WriteAllBytes(Path.Combine(_folder, LogFormat.SegmentName(1)), new byte[LogHeader.Size]);
        WriteHeader(kind, Other);

        File.WriteAllBytes(Identity, []);
        Should.Throw<DataFolderException>(Identify).Message.ShouldContain("is damaged");
        File.Delete(Identity);
        Should.Throw<DataFolderException>(Identify).Message.ShouldContain("but no file 'identity'");
    }

    [Fact]
    public void Two_damaged_files_are_refused()
    {
        File.WriteAllBytes(Identity, []);
        File.WriteAllBytes(Copy, _intact[..^1]);

        Should.Throw<DataFolderException>(Identify).Message.ShouldContain("is damaged");
    }

    [LinuxFact]
    public void A_full_disk_prevents_no_start()
    {
        foreach (var path in (string[])[Copy, Identity])
        {
            File.WriteAllBytes(path, []);
            File.CreateSymbolicLink(path + LogFormat.Unfinished, "/dev/full");

            Identify().ShouldBe(Own);

            File.ReadAllBytes(path).ShouldBeEmpty();
            File.WriteAllBytes(path, _intact);
        }
    }

    private FolderIdentity Identify() => _disk.Identify(new(9), Own.Group);

    private byte[] WriteHeader(LogFileKind kind, ReplicaId writer)
    {
        var header = new LogHeader(kind, Number: 2, writer, Before: default).ToArray();
        var name = kind == LogFileKind.Segment ? LogFormat.SegmentName(2) : LogFormat.SnapshotName(2);
        File.WriteAllBytes(Path.Combine(_folder, name), header);
        return header;
    }
}
