using System.Diagnostics;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Counting;

/// <summary>System calls of all threads, from the output of strace.</summary>
internal sealed class SystemCallCounter(Process strace, FileStream output) : ICounter
{
    private long _count;

    public static async Task<SystemCallCounter> StartAsync(Launcher launcher, Process[] nodes)
    {
        var name = launcher.NextName("strace");
        var path = Path.Combine(launcher.FolderOf(name), "calls");
        // The runtime yields while it spins on a lock, so that count depends only on timing.
        var (strace, _) = await launcher.StartAsync(
            "strace",
            name,
            [
                "-f", "-o", path, "--raw=all", "--signal=none", "--trace=!sched_yield",
                .. nodes.Select(static node => $"--attach={node.Id}"),
            ],
            awaited: $"{Launcher.PathOf("strace")}: Process {nodes[^1].Id} attached");
        return new SystemCallCounter(strace, File.OpenRead(path));
    }

    public long Read()
    {
        // A call may take two lines, but with raw arguments only its result has an equals sign.
        for (int next; (next = output.ReadByte()) >= 0;)
            _count += next == '=' ? 1 : 0;
        return _count;
    }

    public void Dispose()
    {
        strace.Kill();
        strace.WaitForExit();
        output.Dispose();
    }
}
