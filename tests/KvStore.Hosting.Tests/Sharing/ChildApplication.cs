using System.Diagnostics;
using Xunit.Abstractions;

namespace KvStore.Hosting.Tests.Sharing;

/// <summary>A process of <see cref="GreedyApplication"/>, with .NET's heap limit for a container of 1 GiB.</summary>
internal sealed class ChildApplication : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private int _heartbeats;

    public ChildApplication(ITestOutputHelper log, params IEnumerable<string> nodes)
    {
        _process = Process.Start(new ProcessStartInfo("dotnet", [typeof(GreedyApplication).Assembly.Location, .. nodes])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_GCHeapHardLimit"] = $"{768 << 20:x}" },
        })!;
        _process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("Heartbeat response", StringComparison.Ordinal) == true)
                Interlocked.Increment(ref _heartbeats);
            log.WriteLine(line.Data ?? "");
        };
        _process.BeginErrorReadLine();
    }

    /// <summary>The answered heartbeats that Akka has logged.</summary>
    public int Heartbeats => Volatile.Read(ref _heartbeats);

    public static async Task<string> InfoAsync(KvCommands kv, string field) =>
        (await kv.ExecuteAsync("INFO", "everything")).ToString().Split($"\n{field}:")[1].Split('\r')[0];

    /// <summary>The words of the next line of output.</summary>
    public async Task<string[]> ReadAsync() =>
        (await _process.StandardOutput.ReadLineAsync().WaitAsync(Patience)).ShouldNotBeNull().Split(' ');

    public async Task<string[]> AskAsync(string request)
    {
        await _process.StandardInput.WriteLineAsync(request);
        return await ReadAsync();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
