using System.Runtime.InteropServices;

namespace KvStore.Host.Lifetime;

/// <summary>
/// What a hang-up means to this server as to others: not its end, though its terminal may be gone, but that it reads
/// its configuration again.
/// </summary>
internal sealed class ReloadSignal : IDisposable
{
    private readonly PosixSignalRegistration? _signal;

    // On Windows .NET raises SIGHUP when the console is closed, which is a stop: see StopSignal.
    public ReloadSignal() =>
        _signal = OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal);

    /// <summary>Reads it, and returns what there is to say; null while no node runs to take it over.</summary>
    public Func<string>? Reload { get; set; }

    public void Dispose() => _signal?.Dispose();

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        var said = Reload?.Invoke() ?? "the configuration will be read when the node starts";
        try
        {
            Console.Out.WriteLine(Messages.WithoutPasswords(said));
        }
        catch (IOException)
        {
            // The terminal has closed, and whatever is written to it would fail.
            Console.SetOut(TextWriter.Null);
            Console.SetError(TextWriter.Null);
        }
    }
}
