using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Servers;
using KvStore.Client;
using KvStore.Protocol.Text;

namespace KvStore.Bench.Loads;

/// <summary>
/// The commands of a library, in the order in which an empty Redis executed them. They are taken from MONITOR:
/// <code>+TIME [DATABASE CLIENT] "command" "argument" ...      the client of a script's calls is "lua"</code>
/// </summary>
internal sealed class Recording
{
    private const string EndMark = "the recording ends";

    private static readonly string[] ConnectionCommands = ["client", "hello", "info", "ping", "select", "quit"];
    private static readonly string[] BlockingCommands = ["brpop", "bzpopmin"];

    // MONITOR shows a MULTI when it arrives, and its commands only at EXEC. Other clients may come between them.
    private readonly HashSet<string> _clientsAfterMulti = new(StringComparer.Ordinal);
    private readonly List<byte[]> _requests = [];

    /// <summary>Runs a library on a new Redis, and returns its requests in RESP.</summary>
    public static async Task<List<byte[]>> MakeAsync(Launcher launcher, JobLoad library)
    {
        await using var redis = await Contender.StartRedisAsync(launcher, Peer.Redis, Peer.Redis.Name, []);
        using var monitor = new TcpClient("127.0.0.1", redis.Port);
        using var lines = new StreamReader(monitor.GetStream(), Encoding.ASCII);
        await monitor.GetStream().WriteAsync("MONITOR\r\n"u8.ToArray());
        await lines.ReadLineAsync();
        using (library)
            await library.RunAsync(redis);
        await Resp.CallAsync(redis.Port, "ECHO", EndMark);

        var recording = new Recording();
        while (await lines.ReadLineAsync() is { } line && !line.Contains(EndMark, StringComparison.Ordinal))
            recording.Add(line);
        return recording._requests;
    }

    private void Add(string line)
    {
        var headEnd = line.IndexOf("] ", StringComparison.Ordinal);
        var client = line[..headEnd].Split(' ')[^1];
        if (client == "lua")
            return;
        if (!TextLine.TrySplit(Encoding.ASCII.GetBytes(line[(headEnd + 2)..]), out var words, out var fault))
            throw new InvalidDataException($"MONITOR sent a line with {fault}: {line}");
        var name = Encoding.ASCII.GetString(words[0]).ToLowerInvariant();
        if (ConnectionCommands.Contains(name, StringComparer.Ordinal))
            return;
        if (name == "multi")
        {
            _clientsAfterMulti.Add(client);
            return;
        }
        if (_clientsAfterMulti.Remove(client))
            _requests.Add(QueryLoad.Encode(["MULTI"]));
        KvValue[] command = [.. words.Select(static word => (KvValue)word)];
        // In a replay, nobody else could end the wait.
        if (BlockingCommands.Contains(name, StringComparer.Ordinal))
            command[^1] = "0.001";
        _requests.Add(QueryLoad.Encode(command));
    }
}
