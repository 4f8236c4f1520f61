using System.Diagnostics;
using System.Globalization;

namespace KvStore.Bench.Scaling;

/// <summary>The thread on which a server executes commands: KvStore's loop, or Redis's main thread.</summary>
internal sealed class CommandThread(Process process)
{
    // Linux updates the time of a running thread only at a tick, which is at most this long.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    private readonly string _folder = Directory.EnumerateDirectories($"/proc/{process.Id}/task")
        .FirstOrDefault(IsLoop, $"/proc/{process.Id}/task/{process.Id}");

    public int Id => int.Parse(Path.GetFileName(_folder), CultureInfo.InvariantCulture);

    /// <summary>True if it runs, or waits for a core.</summary>
    public bool IsRunning => File.ReadAllText($"{_folder}/stat").Contains(") R ", StringComparison.Ordinal);

    /// <summary>Its CPU time so far, which is exact if it sleeps within a tick.</summary>
    public double CpuMs()
    {
        for (var clock = Stopwatch.StartNew(); IsRunning && clock.Elapsed < Tick;)
            Thread.Sleep(1);
        return long.Parse(File.ReadAllText($"{_folder}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 1e6;
    }

    private static bool IsLoop(string folder)
    {
        try
        {
            return File.ReadAllText($"{folder}/comm") == "kv-loop\n";
        }
        catch (IOException)
        {
            // The thread has just ended.
            return false;
        }
    }
}
