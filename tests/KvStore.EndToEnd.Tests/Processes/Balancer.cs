using System.Diagnostics;
using System.Net.Sockets;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>The shipped configuration of HAProxy, in front of three nodes.</summary>
internal sealed class Balancer(Process process, int port) : IAsyncDisposable
{
    /// <summary>With <c>KV_BALANCER=on</c>, the clients of the shared cluster connect through one.</summary>
    public static bool IsWanted => Environment.GetEnvironmentVariable("KV_BALANCER") == "on";

    public int Port => port;

    public static async Task<Balancer> StartAsync(IEnumerable<NodeUnderTest> nodes)
    {
        var port = ReservedPorts.Next();
        var process = Process.Start(
            Path.Combine(Repository.Root, "tests/clients/balancer"),
            [$"{port}", .. nodes.Select(static node => $"{node.GatewayPort}:{node.Web.Split(':')[^1].TrimEnd('/')}")]);
        await Eventually.AreTrueAsync(() => IsListeningAsync(port), static () => "HAProxy does not listen");
        return new(process, port);
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private static async Task<bool> IsListeningAsync(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
