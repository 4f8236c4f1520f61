using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.EndToEnd.Tests.Sharding;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>The web API's routes for backups and for data that was set aside.</summary>
[Trait("Category", "Slow")]
public sealed class BackupApiTests : IDisposable
{
    private const string Good = "set-aside-1.kvb";
    private const string Damaged = "set-aside-2.kvb";
    private const int Keys = 2_000;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_downloaded_backup_of_all_groups_restores_with_kv(int groups)
    {
        await using var cluster = new ShardedCluster(groupSize: 1);
        for (var group = 0; group < groups; group++)
            await cluster.AddGroupAsync();
        await cluster.RunKvAsync("rebalance", "--yes");
        var (node, value) = (cluster["n1"], new string('v', 500));
        // The tagged keys fill several pages of one range in each group.
        var keys = Enumerable.Range(0, Keys)
            .SelectMany(static i => (string[])[$"k{i}", $"{{a}}{i}", $"{{b}}{i}"]).ToList();
        await node.AskAllAsync([.. keys.Select(key => $"SET {key} {value}"), "HSET h f 1 g 2", "PEXPIRE h 1000000"]);

        using var response = await _http.GetAsync(UriOf(node, "backup"));

        response.Content.Headers.ContentDisposition!.DispositionType.ShouldBe("attachment");
        response.Headers.Contains("KvStore-Keys").ShouldBeTrue();
        response.Headers.Contains("KvStore-Estimated-Bytes").ShouldBeTrue();
        var file = Path.Combine(node.DataFolder, BackupFormat.FileName);
        await File.WriteAllBytesAsync(file, await response.Content.ReadAsByteArrayAsync());
        await cluster.AskAsync("FLUSHALL");
        await cluster.RunKvAsync("restore", file);
        (await cluster.AskAsync("DBSIZE")).Integer.ShouldBe(keys.Count + 1);
        (await node.AskAllAsync(keys.Select(static key => $"GET {key}"))).ShouldAllBe(reply => reply == value);
        (await cluster.AskAsync("HGET", "h", "g")).ToString().ShouldBe("2");
        (await cluster.AskAsync("PTTL", "h")).Integer.ShouldBePositive();
    }

    [Fact]
    public async Task A_set_aside_file_is_merged_and_only_then_deleted()
    {
        await using var node = await StartWithSetAsideFilesAsync();
        await node.AskAsync("SET k0 newer");
        (await DeleteAsync(node, Good)).ShouldBe(HttpStatusCode.Conflict);
        (await MergeAsync(node, Damaged)).Status.ShouldBe(HttpStatusCode.Conflict);
        (await node.AskAsync("DBSIZE")).ShouldBe("1");

        var lines = (await MergeAsync(node, Good)).Body.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        lines[0].ShouldBe("""{"done":0,"total":2000}""");
        lines[^1].ShouldBe("""{"result":{"restored":1999,"skipped":1,"expired":0,"deleted":0,"deletions":0}}""");
        (await node.AskAllAsync(["GET k0", "GET k1999"])).ShouldBe(["newer", "old"]);
        (await DeleteAsync(node, Damaged)).ShouldBe(HttpStatusCode.Conflict);
        (await DeleteAsync(node, Good)).ShouldBe(HttpStatusCode.NoContent);
        File.Exists(PathOf(node, Good)).ShouldBeFalse();
        (await DeleteAsync(node, Good)).ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_path_finds_no_file_and_a_read_only_user_is_refused()
    {
        await using var node = await StartWithSetAsideFilesAsync();
        foreach (var name in (string[])[$"../n1/{Good}", PathOf(node, Good), "..", ""])
            (await MergeAsync(node, name)).Status.ShouldBe(HttpStatusCode.NotFound, name);
        (await MergeAsync(node, Good)).Status.ShouldBe(HttpStatusCode.OK);
        (await DeleteAsync(node, $"..%2Fn1%2F{Good}")).ShouldBe(HttpStatusCode.NotFound);

        await node.AskAsync("ACL SETUSER reader on >secret ~* +@read");
        _http.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String("reader:secret"u8));
        using var backup = await _http.GetAsync(UriOf(node, "backup"));
        backup.StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        (await MergeAsync(node, Good)).Status.ShouldBe(HttpStatusCode.Forbidden);
        (await MergeAsync(node, "missing")).Status.ShouldBe(HttpStatusCode.Forbidden);
        (await DeleteAsync(node, Good)).ShouldBe(HttpStatusCode.Forbidden);
        File.Exists(PathOf(node, Good)).ShouldBeTrue();
    }

    internal static Uri UriOf(NodeUnderTest node, string path) => new($"http://{node.Web}/api/v1/{path}");

    private static string PathOf(NodeUnderTest node, string file) => Path.Combine(node.DataFolder, node.Name, file);

    private static byte[] OldBackup()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(bytes, createdAtMs: 1);
        for (var i = 0; i < Keys; i++)
        {
            var version = new VersionStamp(Clock: 1UL << 40, new(1));
            var key = Encoding.ASCII.GetBytes($"k{i}");
            encoder.Add(new EntryRecord(RecordKind.Value, version, default, 0, key, "old"u8));
        }
        encoder.Complete();
        return bytes.WrittenSpan.ToArray();
    }

    // A node looks for such files when it starts.
    private async Task<NodeUnderTest> StartWithSetAsideFilesAsync()
    {
        await using var first = await NodeUnderTest.StartAsync("n1");
        await first.WaitUntilWritableAsync();
        await first.KillAsync();
        await File.WriteAllBytesAsync(PathOf(first, Good), OldBackup());
        await File.WriteAllBytesAsync(PathOf(first, Damaged), OldBackup()[..^1]);
        var node = await NodeUnderTest.StartAsync("n1", dataFolder: first.DataFolder);
        await node.WaitUntilWritableAsync();
        await Eventually.AreTrueAsync(
            async () => (await _http.GetStringAsync(UriOf(node, "overview"))).Contains(Good, StringComparison.Ordinal),
            () => node.Output);
        return node;
    }

    private async Task<(HttpStatusCode Status, string Body)> MergeAsync(NodeUnderTest node, string file)
    {
        using var response = await _http.PostAsJsonAsync(UriOf(node, "set-aside/merge"), new { file });
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<HttpStatusCode> DeleteAsync(NodeUnderTest node, string file)
    {
        using var response = await _http.DeleteAsync(UriOf(node, $"set-aside/{file}"));
        return response.StatusCode;
    }
}
