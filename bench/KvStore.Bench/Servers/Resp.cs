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
    public static async Task<long> NumberAsync(int port, string field) => long.Parse(
        (await InfoAsync(port, "all")).Split($"\n{field}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    /// <summary>Sends SAVE, and waits for longer than KvClient would: ten million keys take many seconds.</summary>
    public static async Task<bool> TrySaveAsync(int port)
    {
        using var client = new System.Net.Sockets.TcpClient();
        using var timeout = new CancellationTokenSource(Launcher.Patience);
        await client.ConnectAsync(System.Net.IPAddress.Loopback, port, timeout.Token);
        await client.GetStream().WriteAsync("*1\r\n$4\r\nSAVE\r\n"u8.ToArray(), timeout.Token);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadLineAsync(timeout.Token) == "+OK";
    }

    /// <summary>Waits until the server answers.</summary>
    public static Task AwaitServingAsync(int port) => Launcher.AwaitAsync("the server answers PING", async () =>
    {
        using var probe = new System.Net.Sockets.TcpClient();
        await probe.ConnectAsync(System.Net.IPAddress.Loopback, port);
        return !(await CallAsync(port, "PING")).IsError;
    });
}
