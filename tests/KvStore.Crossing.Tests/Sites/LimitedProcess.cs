using System.Globalization;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>
/// A process in an imitation of a container. Its runtime is told the size, which limits the heap, and it is killed when
/// its anonymous memory exceeds that.
/// </summary>
internal sealed class LimitedProcess : ProductProcess
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Such as <c>bin/Release/net11.0</c>.</summary>
    private static readonly string OutputFolder = Path.GetRelativePath(
        Path.Combine(Repository.Root, "tests", "KvStore.Crossing.Tests"), AppContext.BaseDirectory);

    private readonly long _limitBytes;
    private long _peakBytes;

    /// <summary>Starts the server, or the <c>kv</c> beside it.</summary>
    public LimitedProcess(string program, IEnumerable<string> arguments, string[] launcher, long limitBytes)
        : base(program, arguments, [.. launcher, "env", .. Variables(limitBytes)], BuildOf(program))
    {
        _limitBytes = limitBytes;
        Watch = WatchAsync();
    }

    /// <summary>Ends with the process.</summary>
    public Task Watch { get; }

    public long PeakBytes => Volatile.Read(ref _peakBytes);

    public bool HasExceeded => PeakBytes > _limitBytes;

    public string LastOutput => string.Join('\n', Output.Split('\n').TakeLast(25));

    // A published node has kv only as a library.
    private static string BuildOf(string program) =>
        Environment.GetEnvironmentVariable("KV_NODE_FOLDER") is { } published
        && File.Exists(Path.Combine(published, $"{program}.runtimeconfig.json"))
            ? published
            : Path.Combine(Repository.Root, "src", "KvStore.Host", OutputFolder);

    // In a container, .NET limits its heap to three quarters.
    private static string[] Variables(long limitBytes) =>
        [$"DOTNET_GCTotalPhysicalMemory={limitBytes:x}", $"DOTNET_GCHeapHardLimit={limitBytes * 3 / 4:x}"];

    private async Task WatchAsync()
    {
        using var timer = new PeriodicTimer(WatchInterval);
        while (!HasExited && !HasExceeded && await timer.WaitForNextTickAsync())
            Volatile.Write(ref _peakBytes, Math.Max(PeakBytes, AnonymousBytes()));
        if (!HasExited)
            await KillAsync();
    }

    private long AnonymousBytes()
    {
        try
        {
            var line = File.ReadLines($"/proc/{Pid}/status")
                .FirstOrDefault(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
            return long.Parse(line?["RssAnon:".Length..^"kB".Length] ?? "0", CultureInfo.InvariantCulture) << 10;
        }
        catch (IOException)
        {
            // It has just ended.
            return 0;
        }
    }
}
