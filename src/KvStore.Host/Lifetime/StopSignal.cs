using System.Runtime.InteropServices;

namespace KvStore.Host.Lifetime;

/// <summary>Completes when the process shall stop: on a signal, or on its parent's word.</summary>
internal sealed class StopSignal : IDisposable
{
    /// <summary>
    /// Tells a node process that it is a child: it ignores Ctrl-C and stops at the end of its standard input.
    /// </summary>
    public const string ChildOption = "--child";

    /// <summary>What a parent writes to a child's standard input to stop it.</summary>
    public const string Word = "stop";

    private readonly TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualResetEventSlim _stopped = new();
    private readonly List<PosixSignalRegistration> _signals = [];

    public StopSignal(bool isChild)
    {
        // Ctrl-C reaches the whole process group; a child waits for its parent's word, so that nodes leave in order.
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => OnSignal(signal, stops: !isChild)));
        if (OperatingSystem.IsWindows())
        {
            // SIGHUP is the closing of the console there, and SIGTERM the shutdown of the system.
            _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => StopAndWait()));
            _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => StopAndWait()));
        }
        else
        {
            _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => OnSignal(signal, stops: true)));
        }
        if (isChild)
            _ = ReadParentAsync();
    }

    public Task Requested => _requested.Task;

    /// <summary>
    /// A script's shell starts what it runs in the background with interrupts ignored, and the runtime leaves an
    /// ignored signal alone. An operator who sends one means it. To be called before anything else asks for signals.
    /// </summary>
    /// <param name="isNode">Whether a hang-up is handled too, which no node ends by.</param>
    public static void HonourInterrupts(bool isNode)
    {
        const int hangup = 1;
        const int interrupt = 2;
        if (OperatingSystem.IsWindows())
            return;
        SetHandler(interrupt, handler: 0);
        if (isNode)
            SetHandler(hangup, handler: 0);
    }

    /// <summary>
    /// Requests the stop and blocks until this is disposed. Windows ends the process as soon as the handler of a closed
    /// console returns, and after about five seconds in any case.
    /// </summary>
    public void StopAndWait()
    {
        _requested.TrySetResult();
        _stopped.Wait();
    }

    public void Dispose()
    {
        // The event is not disposed: a handler may still be waiting on it, and it has no handle.
        _stopped.Set();
        foreach (var signal in _signals)
            signal.Dispose();
    }

    [DllImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint SetHandler(int signal, nint handler);

    private void OnSignal(PosixSignalContext signal, bool stops)
    {
        signal.Cancel = true;
        if (stops)
            _requested.TrySetResult();
    }

    private async Task ReadParentAsync()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync() is { } line)
        {
            if (line == Word)
                break;
        }
        _requested.TrySetResult();
    }
}
