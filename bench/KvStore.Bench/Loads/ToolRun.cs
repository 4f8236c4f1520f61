using System.Diagnostics;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>The time and the peak resident memory of a program that has succeeded.</summary>
internal sealed record ToolRun(double Seconds, double PeakMb)
{
    public static readonly string Kv = Path.GetFullPath("src/KvStore.Cli/bin/Release/net11.0/kv");

    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(20);

    public static async Task<ToolRun> MeasureAsync(string program, params string[] arguments)
    {
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        })!;
        var exit = process.WaitForExitAsync();
        var peakBytes = 0L;
        while (await Task.WhenAny(exit, Task.Delay(MemoryInterval)) != exit)
            peakBytes = Math.Max(peakBytes, Server.PeakResidentBytes(process));
        return process.ExitCode == 0
            ? new ToolRun(clock.Elapsed.TotalSeconds, peakBytes / 1e6)
            : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} has failed.");
    }
}
