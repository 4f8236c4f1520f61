using System.Diagnostics;

namespace KvStore.Commands.Tests.Differential;

/// <summary>A <c>redis-server</c> in a temporary folder, and one connection to its Unix socket.</summary>
internal sealed class RedisProcess : IDisposable
{
    /// <summary>A link on the path to the <c>redis-server</c> of Redis 7.4, the version that a node reports.</summary>
    public const string Program = "redis7.4-server";

    /// <summary>A link on the path to the <c>redis-server</c> of Redis 8.</summary>
    public const string Program8 = "redis8-server";

    public const string Valkey = "valkey-server";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-redis-");
    private readonly Process _process;
    private RedisConnection? _connection;

    private RedisProcess(string program, string[] options)
    {
        string[] arguments =
        [
            "--port", "0", "--unixsocket", SocketPath, "--save", "", "--dir", _folder.FullName, "--logfile", "log",
            .. options,
        ];
        // SORT ALPHA follows the locale.
        _process = Process.Start(new ProcessStartInfo(program, arguments) { Environment = { ["LC_ALL"] = "C" } })!;
    }

    private string SocketPath => Path.Combine(_folder.FullName, "socket");

    public static async Task<RedisProcess> StartAsync(string program = Program, params string[] options)
    {
        var redis = new RedisProcess(program, options);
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

    public RespValue Call(params string[] arguments) => _connection!.Call(arguments);

    /// <summary>Opens another connection.</summary>
    public RedisConnection Connect() => RedisConnection.TryOpen(SocketPath).ShouldNotBeNull();

    public void Dispose()
    {
        _connection?.Dispose();
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private bool TryConnect()
    {
        _process.HasExited.ShouldBeFalse($"{Program} did not start");
        _connection = RedisConnection.TryOpen(SocketPath);
        return _connection is not null;
    }
}
