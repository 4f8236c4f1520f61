using System.Formats.Tar;
using System.IO.Compression;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>Starts nodes on copies of the folders in <c>Fixtures</c>.</summary>
public abstract class FixtureSpec : IAsyncLifetime
{
    internal const int GroupSize = 3;

    internal List<NodeUnderTest> Nodes { get; } = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => KillAllAsync();

    private static string FixtureOf(string release) =>
        Path.Combine(AppContext.BaseDirectory, "Upgrade", "Fixtures", release);

    internal static async Task<(string Folder, ExpectedContents Expected)> UnpackAsync(string release) =>
        (await ExtractAsync(release), ExpectedContents.Read(Path.Combine(FixtureOf(release), "expected.json")));

    internal static async Task<string> ExtractAsync(string release)
    {
        var folder = DataFolders.Next();
        await using var archive = new GZipStream(
            File.OpenRead(Path.Combine(FixtureOf(release), "fixture.tar.gz")), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
        return folder;
    }

    /// <summary>The data folders as if they were written here. A copy would wait for absent voters.</summary>
    internal static async Task<string> ExtractOriginalsAsync(string release)
    {
        var data = Path.Combine(await ExtractAsync(release), "data");
        foreach (var file in Directory.GetFiles(data, "*", SearchOption.AllDirectories))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow);
        return data;
    }

    internal async Task StartAsync(string name, string data, params string[] more) =>
        Nodes.Add(await NodeUnderTest.StartAsync(
            name,
            seeds: [.. Nodes.Take(1).Select(static first => first.Remoting)],
            dataFolder: data,
            more: ["--set", $"kv.consistency.voters={GroupSize}", "--set", "kv.web.enabled=off", .. more]));

    internal async Task KillAllAsync()
    {
        foreach (var node in Nodes)
            await node.DisposeAsync();
        Nodes.Clear();
    }
}
