using KvStore.Cli.Tests.Import.Redis;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.EndToEnd.Tests.Sharding;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>A cluster, a Redis, and the <c>kv export --follow</c> between them.</summary>
internal sealed class WayBack(ShardedCluster cluster, RealServer server) : IAsyncDisposable
{
    private static readonly string[] Programs =
        (Environment.GetEnvironmentVariable("KV_REDIS_SERVERS") ?? "redis-server").Split(Path.PathSeparator);

    private readonly List<ProductProcess> _followers = [];

    public ShardedCluster Cluster => cluster;

    public string Url => $"redis://:{RealServer.Password}@127.0.0.1:{server.Port}";

    public KvConnection Source { get; private set; } = null!;

    public KvConnection Target { get; private set; } = null!;

    public bool HasFieldDeadlines { get; private set; }

    public ProductProcess Follower => _followers[^1];

    public string Output => string.Join("\n---\n", _followers.Select(static follower => follower.Output));

    /// <summary>Takes one of the servers that <c>KV_REDIS_SERVERS</c> lists like a PATH.</summary>
    public static Task<WayBack> StartAsync(int program, int groupSize) =>
        StartAsync(new RealServer(Programs[program % Programs.Length]), groupSize);

    public static async Task<WayBack> StartAsync(RealServer server, int groupSize)
    {
        var way = new WayBack(new ShardedCluster(groupSize), server);
        try
        {
            way.Target = await server.ConnectAsync();
            var known = await way.Target.SayAsync("COMMAND INFO HPEXPIREAT");
            way.HasFieldDeadlines = known.Items[0].Kind != ReplyKind.Null;
            await way.Cluster.AddGroupAsync();
            await way.ConnectAsync();
            return way;
        }
        catch
        {
            await way.DisposeAsync();
            throw;
        }
    }

    public async Task ConnectAsync()
    {
        Source?.Dispose();
        Source = await KvConnection.OpenAsync(new("127.0.0.1", cluster.Running[^1].GatewayPort));
    }

    public void Follow() => _followers.Add(cluster.StartKv("export", "--follow", Url));

    /// <summary>Waits until the target has all that the source has now.</summary>
    public async Task CatchUpAsync()
    {
        var time = (await Target.SayAsync("TIME")).Items;
        var nowMs = (1000 * (long)time[0].Value) + ((long)time[1].Value / 1000);
        await Target.SayAsync("SELECT 0");
        await Eventually.AreTrueAsync(
            async () => Follower.HasExited
                || ((await Target.SayAsync("HGET kv-export:checkpoint current-at")).Value.TryGetInteger(out var atMs)
                    && atMs > nowMs
                    && (await Target.SayAsync("EXISTS kv-export:large")).Integer == 0),
            () => Output);
        Follower.HasExited.ShouldBeFalse(Output);
    }

    /// <summary>Runs <c>kv export</c> to its end, and returns what it printed.</summary>
    public async Task<string> RunAsync(int exitCode, params string[] flags)
    {
        await using var kv = cluster.StartKv(["export", .. flags, Url]);
        (await kv.WaitForExitAsync()).ShouldBe(exitCode, $"{kv.Output}\n{Output}");
        return kv.Output;
    }

    /// <summary>Finishes, and compares both sides without the code of <c>kv</c>.</summary>
    public async Task ShouldFinishEqualAsync(params string[] flags)
    {
        (await RunAsync(0, ["--finish", .. flags])).ShouldContain("safe to switch: the target has");
        (await Follower.WaitForExitAsync()).ShouldBe(0, Output);
        await Target.ShouldHaveAsync(await Source.ContentsAsync(HasFieldDeadlines), HasFieldDeadlines);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var follower in _followers)
            await follower.DisposeAsync();
        Source?.Dispose();
        Target?.Dispose();
        await cluster.DisposeAsync();
        server.Dispose();
    }
}
