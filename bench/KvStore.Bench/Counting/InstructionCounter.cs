using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Bench.Counting;

/// <summary>User-mode instructions of the store's thread. The node stays slow, and its clocks stay stopped.</summary>
internal sealed partial class InstructionCounter : ICounter
{
    private const string Source = "bench/budget/steps.c";
    private const int StartSignal = 50;

    private readonly SafeFileHandle _file;

    public InstructionCounter(Process node)
    {
        if (SignalThread(node.Id, new CommandThread(node).Id, StartSignal) != 0)
            throw new Win32Exception();
        _file = File.OpenHandle(Path.Combine(node.StartInfo.WorkingDirectory, "instructions"));
    }

    /// <summary>Returns the path of the library that the node must preload.</summary>
    public static async Task<string> CompileAsync(Launcher launcher)
    {
        var path = Path.Combine(launcher.FolderOf("steps"), "steps.so");
        using var gcc = Process.Start("gcc", ["-O2", "-Wall", "-shared", "-fPIC", "-o", path, Source]);
        await gcc.WaitForExitAsync();
        return gcc.ExitCode == 0 ? path : throw new InvalidOperationException($"gcc could not compile {Source}.");
    }

    public long Read()
    {
        var total = new byte[sizeof(long)];
        RandomAccess.Read(_file, total, fileOffset: 0);
        return BitConverter.ToInt64(total);
    }

    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "tgkill", SetLastError = true)]
    private static partial int SignalThread(int process, int thread, int signal);
}
