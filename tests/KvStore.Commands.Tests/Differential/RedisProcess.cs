using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Commands.Tests.Differential;

/// <summary>A <c>redis-server</c> in a temporary folder, and one connection to its Unix socket.</summary>
internal sealed class RedisProcess : IDisposable
{
    public const string Program = "redis-server";

    // Only a command that blocks by mistake waits this long.
    private const int ReplyTimeoutMs = 30_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-redis-");
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly Process _process;
    private StreamReader? _replies;

    private RedisProcess()
    {
        string[] arguments =
            ["--port", "0", "--unixsocket", SocketPath, "--save", "", "--dir", _folder.FullName, "--logfile", "log"];
        // SORT ALPHA follows the locale.
        _process = Process.Start(new ProcessStartInfo(Program, arguments) { Environment = { ["LC_ALL"] = "C" } })!;
    }

    private string SocketPath => Path.Combine(_folder.FullName, "socket");

    public static async Task<RedisProcess> StartAsync()
    {
        var redis = new RedisProcess();
        try
        {
            await Eventually.Holds(redis.TryConnect);
            return redis;
        }
        catch
        {
            redis.Dispose();
            throw;
        }
    }

    public RespValue Call(params string[] arguments)
    {
        _socket.Send(Encoding.Latin1.GetBytes(TestStore.Encode(arguments)));
        return RespValue.Read(_replies!);
    }

    public void Dispose()
    {
        _replies?.Dispose();
        _socket.Dispose();
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private bool TryConnect()
    {
        _process.HasExited.ShouldBeFalse($"{Program} did not start");
        try
        {
            _socket.Connect(new UnixDomainSocketEndPoint(SocketPath));
        }
        catch (SocketException)
        {
            return false;
        }
        _socket.ReceiveTimeout = ReplyTimeoutMs;
        _replies = new(new NetworkStream(_socket), Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        return true;
    }
}
