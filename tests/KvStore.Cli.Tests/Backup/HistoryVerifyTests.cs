using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Cli.Tests.Backup;

/// <summary><c>kv history --verify</c> on a stopped node's folder.</summary>
public sealed class HistoryVerifyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-verified-").FullName;
    private readonly KvRun _kv = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(null, 0)]
    [InlineData("snapshot-000000000001.kvs", 1)]
    [InlineData("log-000000000001.kvl", 1)]
    public async Task It_fails_at_damage_even_if_the_latest_moment_does_without_the_file(string? damaged, int exitCode)
    {
        var node = new TestHistory().At(10, new ReadyItem()).At(15).Seal();
        node.AddSnapshot(node.End, new ReadyItem(), new TimeItem(20));
        node.AddSnapshot(node.At(30).End, new ReadyItem(), new TimeItem(40));
        foreach (var (name, bytes) in node.At(50).Files)
        {
            bytes[LogHeader.Size + 30] ^= (byte)(name == damaged ? 1 : 0);
            await File.WriteAllBytesAsync(Path.Combine(_folder, name), [.. bytes]);
        }

        (await _kv.RunAsync("history", _folder, "--verify")).ShouldBe(exitCode);

        _kv.Output.ShouldContain("replayed up to 1970-01-01T00:00:00.050Z: 0 keys");
        _kv.Error.ShouldContain(damaged is null ? "" : $"{damaged} is damaged");
    }
}
