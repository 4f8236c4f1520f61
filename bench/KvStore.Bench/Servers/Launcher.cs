using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Bench.Servers;

/// <summary>
/// Starts servers on free ports of loopback, with their data in a temporary folder. Disposing it kills those that
/// still run, as after a failure, and deletes the folder.
/// </summary>
internal sealed class Launcher : IDisposable
{
    /// <summary>The longest wait is for a node that joins with 4 GB.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-bench-").FullName;
    private readonly List<Socket> _reservations = [];

    // Its lock also guards _isDisposed and _reservations, because an interrupt disposes from another thread.
    private readonly List<Process> _processes = [];
    private bool _isDisposed;
    private int _count;

    /// <summary>Carries the traffic between the nodes that start from now on; null for direct connections.</summary>
    public Relay? Relay { get; set; }

    /// <summary>Added to the environment of the programs that start from now on.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether a program is there to be measured.</summary>
    public static bool IsInstalled(string program) => PathOf(program) is not null;

    /// <summary>A folder for one server; the same name gives the same one.</summary>
    public string FolderOf(string name) => Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;

    /// <summary>A name for one more server.</summary>
    public string NextName(string kind) => $"{kind}{++_count}";

    /// <summary>
    /// Reserves a port for a server that cannot report one. The reservation is a socket that is bound but does not
    /// listen: Linux gives its port to no other socket, but lets a server with SO_REUSEADDR listen there.
    /// </summary>
    public int ReservePort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        lock (_processes)
            _reservations.Add(socket);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Starts a program.</summary>
    /// <param name="program">A path, or a name that is looked for in PATH and among the tools of .NET.</param>
    /// <param name="name">Its folder, which is also where it runs.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="awaited">The beginning of a line that it prints when it serves; null for not waiting for
    /// one.</param>
    /// <returns>The process, and that line.</returns>
    public async Task<(Process Process, string Line)> StartAsync(
        string program, string name, IEnumerable<string> arguments, string? awaited = null)
    {
        var start = new ProcessStartInfo(PathOf(program) ?? program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = FolderOf(name),
        };
        foreach (var (variable, value) in Variables)
            start.Environment[variable] = value;
        Process process;
        lock (_processes)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _processes.Add(process = Process.Start(start)!);
        }
        var said = new StringBuilder();
        var found = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        void Hear(object sender, DataReceivedEventArgs e)
        {
            lock (said)
                said.AppendLine(e.Data);
            if (awaited is not null && e.Data?.StartsWith(awaited, StringComparison.Ordinal) == true)
                found.TrySetResult(e.Data);
        }
        process.OutputDataReceived += Hear;
        process.ErrorDataReceived += Hear;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        if (awaited is null)
            return (process, "");
        try
        {
            return (process, await found.Task.WaitAsync(Patience));
        }
        catch (TimeoutException e)
        {
            process.Kill();
            throw new InvalidOperationException($"{program} does not say '{awaited}', but:\n{said}", e);
        }
    }

    /// <summary>Tries again until it is true.</summary>
    public static async Task AwaitAsync(string what, Func<Task<bool>> isTrue)
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                if (await isTrue())
                    return;
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // It does not listen yet.
            }
            if (clock.Elapsed > Patience)
                throw new TimeoutException($"gave up waiting: {what}");
            await Task.Delay(TimeSpan.FromMilliseconds(5));
        }
    }

    /// <summary>Waits until a server accepts connections.</summary>
    public static Task AwaitListeningAsync(int port) => AwaitAsync("the server listens", async () =>
    {
        using var probe = new TcpClient();
        await probe.ConnectAsync(IPAddress.Loopback, port);
        return true;
    });

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_processes)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _processes.ForEach(Kill);
            _reservations.ForEach(static socket => socket.Dispose());
            Directory.Delete(_folder, recursive: true);
        }
    }

    private static void Kill(Process process)
    {
        try
        {
            process.Kill();
            process.WaitForExit(Patience);
        }
        catch (InvalidOperationException)
        {
            // Its server has already stopped and disposed it.
        }
    }

    /// <summary>Finds a program; null if it is not installed.</summary>
    public static string? PathOf(string program)
    {
        if (program.Contains('/', StringComparison.Ordinal))
            return File.Exists(program) ? program : null;
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Append(Path.Combine(home, ".dotnet/tools"))
            .Select(folder => Path.Combine(folder, program))
            .FirstOrDefault(File.Exists);
    }
}
