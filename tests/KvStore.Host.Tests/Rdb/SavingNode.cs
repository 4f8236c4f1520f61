using System.Collections.Concurrent;
using System.Text;
using KvStore.Client;
using KvStore.Hosting;
using KvStore.Hosting.Startup;
using KvStore.Migration;

namespace KvStore.Host.Tests.Rdb;

/// <summary>A node in this process that has taken the place of a Redis in a temporary folder.</summary>
internal sealed class SavingNode : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-rdb-").FullName.Replace('\\', '/');
    private NodeLife? _life;

    public ConcurrentQueue<string> Log { get; } = new();

    /// <summary>Runs when the data has been copied, before the file is written.</summary>
    public Action? BeforeWrite { get; set; }

    /// <summary>A folder whose disk has no free space.</summary>
    public string? FullFolder { get; set; }

    public Task Ended => _life!.Ended;

    public string PathOf(string name) => Path.GetFullPath(name, _folder);

    public string Read(string name) => File.ReadAllText(PathOf(name), Encoding.Latin1);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text, Encoding.Latin1);
    }

    public async Task StartAsync(string settings = "", string name = "node")
    {
        await StopAsync();
        Log.Clear();
        var hocon = $$"""
            {{EngineSettings.Chosen}}
            kv.import { aof = "{{_folder}}/appendonlydir/appendonly.aof.manifest", rdb-file = "{{_folder}}/dump.rdb" }
            kv.rdb.file = "{{_folder}}/dump.rdb"
            kv.rdb { aof-folder = "{{_folder}}/appendonlydir", aof-file = "{{_folder}}/appendonly.aof" }
            {{settings}}
            """;
        _life = await NodeLife.StartAsync(
            EmbeddedPlan.Of(new() { Name = name, DataFolder = $"{_folder}/data", Hocon = hocon }) with
            {
                Import = RedisFiles.ImportAsync,
                Export = (snapshot, output, isForValkey, cancellation) =>
                {
                    BeforeWrite?.Invoke();
                    return RedisFiles.Write(snapshot, output, isForValkey, cancellation);
                },
                FreeBytes = folder => Path.GetFullPath(folder) == FullFolder ? 0 : long.MaxValue,
                AllowsShutdown = true,
                Log = line => Log.Enqueue($"{line}"),
            });
        await Eventually.Holds(() => _life.Store.Endpoints.Status is { IsLoading: false });
    }

    /// <summary>Sends commands on one connection, and returns all that the node has sent.</summary>
    public async Task<string> RunAsync(params string[] commands)
    {
        using var client = new StreamReader(_life!.Store.Endpoints.Local!.OpenStream(), Encoding.Latin1);
        var request = $"*1\r\n$4\r\nPING\r\n{string.Join("\r\n", commands)}\r\nQUIT\r\n";
        await client.BaseStream.WriteAsync(Encoding.ASCII.GetBytes(request));
        return (await client.ReadToEndAsync())["+PONG\r\n".Length..];
    }

    public Task<KvConnection> ConnectAsync() => KvConnection.OpenAsync(
        new KvEndpoint("localhost", 1),
        new() { ConnectCallback = (_, _) => new(_life!.Store.Endpoints.Local!.OpenStream()) });

    public Task AwaitSavesAsync(long count) =>
        Eventually.Holds(() => _life!.Store.Endpoints.Rdb!.State.Completed >= count);

    public Task AwaitConcernAsync(string text) => Eventually.Holds(
        () => _life!.Store.Endpoints.Rdb!.Concerns.Any(c => c.Text.Contains(text, StringComparison.Ordinal)));

    public Task AwaitLogAsync(string text) =>
        Eventually.Holds(() => Log.Any(line => line.Contains(text, StringComparison.Ordinal)));

    public Task StopAsync() => _life?.StopAsync() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
