using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using KvStore.Client;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>A Redis or Valkey process in a temporary folder.</summary>
internal sealed class RealServer : IDisposable
{
    public const string Password = "open sesame";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-import-");
    private readonly Process _process;

    public RealServer(string program, string? snapshot = null, params string[] more)
    {
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            Port = ((IPEndPoint)probe.LocalEndpoint).Port;
        }
        if (snapshot is not null)
            File.Copy(snapshot, Snapshot);
        _process = Process.Start(
            program,
            [
                "--bind", "127.0.0.1", "--port", $"{Port}", "--requirepass", Password, "--save", "",
                "--dir", _folder.FullName, "--logfile", "log", "--list-compress-depth", "1", .. more,
            ]);
    }

    public int Port { get; }

    public bool HasExited => _process.HasExited;

    public string Snapshot => Path.Combine(_folder.FullName, "dump.rdb");

    public async Task<KvConnection> ConnectAsync()
    {
        var log = Path.Combine(_folder.FullName, "log");
        await Eventually.Holds(() => _process.HasExited
            || (File.Exists(log) && File.ReadAllText(log).Contains("Ready to accept", StringComparison.Ordinal)));
        return await KvConnection.OpenAsync(new("127.0.0.1", Port), new() { Password = Password });
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }
}
