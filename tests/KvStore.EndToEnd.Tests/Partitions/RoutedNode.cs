using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A node process on a host of a <see cref="RoutedNetwork"/>, with the default ports.</summary>
internal sealed class RoutedNode(RoutedNetwork network, int host, string[] arguments)
    : ProductProcess("KvStore.Host", arguments, network.LauncherOf(host))
{
    public int Host => host;

    public string[] Arguments => arguments;

    public async Task<NetworkStream> ConnectAsync()
    {
        var socket = network.SocketOn(host);
        await socket.ConnectAsync(IPAddress.Loopback, 6100).WaitAsync(Patience);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Sends lines of text, and returns the replies.</summary>
    public async Task<string> AskAsync(string lines)
    {
        await using var stream = await ConnectAsync();
        using var reader = new StreamReader(stream);
        var replies = reader.ReadToEndAsync();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(lines + "\n"));
        stream.Socket.Shutdown(SocketShutdown.Send);
        return (await replies.WaitAsync(Patience)).TrimEnd('\n');
    }

    /// <summary>Waits until INFO has all of these lines.</summary>
    public Task<TimeSpan> UntilInfoAsync(params string[] lines) => Eventually.AreTrueAsync(
        async () => !lines.Except((await AskAsync("INFO")).Split('\n', StringSplitOptions.TrimEntries)).Any(),
        () => $"n{host} did not come to {string.Join(", ", lines)}:\n{Output}");
}
