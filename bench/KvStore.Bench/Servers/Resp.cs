using System.Globalization;
using KvStore.Client;

namespace KvStore.Bench.Servers;

/// <summary>
/// Single commands to servers that speak Redis's protocol: to prepare a measurement, and to look at one.
/// </summary>
internal static class Resp
{
    public static async Task<Reply> CallAsync(int port, params KvValue[] command)
    {
        await using var client = new KvClient($"127.0.0.1:{port}");
        return await client.ExecuteAsync(command, CancellationToken.None);
    }

    /// <summary>What INFO says.</summary>
    public static async Task<string> InfoAsync(int port, string section) =>
        (await CallAsync(port, "INFO", section)).Value.ToString() ?? "";

    /// <summary>A numeric field of INFO.</summary>
    public static async Task<long> NumberAsync(int port, string field) =>
        NumberOf(await InfoAsync(port, "all"), field);

    /// <summary>As above, from a reply.</summary>
    public static long NumberOf(string info, string field) =>
        long.Parse(info.Split($"\n{field}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    /// <summary>Sends SAVE, and waits for longer than KvClient would: ten million keys take many seconds.</summary>
    public static async Task<bool> TrySaveAsync(int port) => await ReadLineAsync(port, "SAVE") == "+OK";

    /// <summary>Waits until the server serves. KvClient would back off, which rounds the time of a start up.</summary>
    public static Task AwaitServingAsync(int port) => Launcher.AwaitAsync(
        "the server answers PING", async () => await ReadLineAsync(port, "PING") == "+PONG");

    private static async Task<string?> ReadLineAsync(int port, string command)
    {
        using var client = new System.Net.Sockets.TcpClient();
        using var timeout = new CancellationTokenSource(Launcher.Patience);
        await client.ConnectAsync(System.Net.IPAddress.Loopback, port, timeout.Token);
        var request = System.Text.Encoding.ASCII.GetBytes($"*1\r\n${command.Length}\r\n{command}\r\n");
        await client.GetStream().WriteAsync(request, timeout.Token);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadLineAsync(timeout.Token);
    }
}
