using KvStore.Backup;
using KvStore.Hosting.Web.Access;
using KvStore.Hosting.Web.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Host.Tests.Web;

public sealed class BackupDownloadTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-download-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly SemaphoreSlim _turns = new(1);

    public void Dispose()
    {
        _turns.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_download_is_always_whole_and_is_exact_if_it_gets_a_turn_and_a_folder()
    {
        await using var node = await ApiNode.StartAsync();
        using var client = node.Client();
        await client.RunAsync("MSET a 1 b 2", "HSET h f 1 g 2");
        var unusable = Path.Combine(_folder, "file");
        File.WriteAllText(unusable, "");

        (await IsExactAsync(node, _folder, unusable)).ShouldBeTrue();
        (await IsExactAsync(node, unusable, _folder)).ShouldBeTrue();
        (await IsExactAsync(node, null, unusable)).ShouldBeFalse();
        (await IsExactAsync(node, _folder, unusable, freeBytes: 1)).ShouldBeFalse();

        await _turns.WaitAsync();
        var overdue = IsExactAsync(node, null, _folder);
        _time.Advance(BackupDownload.MaxWait);
        (await overdue).ShouldBeFalse();
        var waiting = IsExactAsync(node, null, _folder);
        _turns.Release();
        (await waiting).ShouldBeTrue();
        _turns.CurrentCount.ShouldBe(1);
    }

    [Fact]
    public async Task A_download_that_fails_after_its_first_bytes_reports_the_cause()
    {
        await using var node = await ApiNode.StartAsync();
        var (endpoints, http, causes) = (node.Node.Endpoints, new DefaultHttpContext(), new List<string>());
        await using var store = new StoreConnection(endpoints.Local!.ConnectForBackup(), _time, 1 << 20, default);
        await using var body = new FailingStream();
        http.Features.Set<IHttpResponseFeature>(new StartedResponse());
        http.Response.Body = body;
        var download = new BackupDownload(() => endpoints.Status!, _turns, null, _folder, _time)
        {
            BrokenOff = causes.Add,
        };

        await Should.ThrowAsync<ApiException>(() => download.SendAsync(store, http));

        causes.ShouldBe(["no space"]);
    }

    private async Task<bool> IsExactAsync(ApiNode node, string? data, string temporary, long? freeBytes = null)
    {
        var (endpoints, http, path) = (node.Node.Endpoints, new DefaultHttpContext(), Path.Combine(_folder, "b.kvb"));
        var status = endpoints.Status! with { Upkeep = new() { FreeDiskBytes = freeBytes } };
        await using var store = new StoreConnection(endpoints.Local!.ConnectForBackup(), _time, 1 << 20, default);
        await using (http.Response.Body = File.Create(path))
            await new BackupDownload(() => status, _turns, data, temporary, _time).SendAsync(store, http);
        using var file = new BackupReader(path);
        RestorePlan.Verify(file, hasPlainKeys: null, static _ => { }).Keys.ShouldBe(3);
        return bool.Parse(http.Response.Headers["KvStore-Exact"].ToString());
    }

    private sealed class StartedResponse : HttpResponseFeature
    {
        public override bool HasStarted => true;
    }

    private sealed class FailingStream : MemoryStream
    {
        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new IOException("no space");
    }
}
