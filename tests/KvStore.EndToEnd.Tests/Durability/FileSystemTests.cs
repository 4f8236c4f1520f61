using System.Security.Cryptography;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>The disk's ceiling and the log's reserve hold on each file system that the manual names.</summary>
[Trait("Category", "Slow")]
public sealed class FileSystemTests
{
    /// <summary>XFS needs at least 300.</summary>
    private const int Megabytes = 400;

    [FileSystemTheory]
    [InlineData("ext4", "0")]
    [InlineData("xfs", "0")]
    [InlineData("xfs", "8m")]
    [InlineData("btrfs", "0")]
    [InlineData("btrfs", "8m")]
    public async Task A_cache_at_the_ceiling_of_its_disk_evicts(string format, string valuesInMemory)
    {
        await using var mount = await MountedFolder.CreateImageAsync(format, Megabytes);
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more:
            ["--set", "kv.limits.eviction=allkeys-lru", "--set", $"kv.limits.values-in-memory={valuesInMemory}"]);
        await node.WaitUntilReadyAsync(1);
        var value = RandomNumberGenerator.GetHexString(20_000);

        foreach (var keys in Enumerable.Range(0, 40_000).Chunk(200))
        {
            var replies = await node.AskAllAsync(keys.Select(i => $"SET key:{i} {value}"));
            replies.Distinct().ShouldBe(["OK"], node.Output);
        }

        int.Parse(await node.AskAsync("DBSIZE")).ShouldBeInRange(4_000, 6_500);
        (await node.TalkAsync("INFO\n")).ShouldMatch("(?s)log_failed_writes:0.*snapshots_failed:0");
    }

    [FileSystemTheory]
    [InlineData("ext4")]
    [InlineData("xfs")]
    [InlineData("btrfs")]
    public async Task Keys_can_be_deleted_on_a_disk_that_another_file_has_filled(string format)
    {
        await using var mount = await MountedFolder.CreateImageAsync(format, Megabytes);
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path);
        await node.WaitUntilReadyAsync(1);
        await node.AskAllAsync(Enumerable.Range(0, 100).Select(static i => $"SET key:{i} {new string('x', 1_000)}"));
        await node.TalkAsync("WAITAOF 1 0 0\n");

        Fill(mount.Path);

        for (var i = 0; i < 3; i++)
        {
            (await node.AskAsync($"DEL key:{i}")).ShouldBe("1", node.Output);
            await node.TalkAsync("WAITAOF 1 0 0\n");
            Fill(mount.Path);
        }
        (await node.AskAsync("FLUSHALL")).ShouldBe("OK", node.Output);
        (await node.TalkAsync("INFO\n")).ShouldContain("log_failed_writes:0");
    }

    private static void Fill(string folder)
    {
        using var file = File.OpenHandle(
            Path.Combine(folder, "ballast"), FileMode.OpenOrCreate, FileAccess.Write,
            options: FileOptions.WriteThrough);
        foreach (var bytes in (int[])[1 << 20, 4096])
        {
            var block = new byte[bytes];
            try
            {
                for (var i = 0; i < Megabytes * 256; i++)
                    RandomAccess.Write(file, block, RandomAccess.GetLength(file));
            }
            catch (IOException)
            {
                // No further block of this size fits.
            }
        }
    }
}
