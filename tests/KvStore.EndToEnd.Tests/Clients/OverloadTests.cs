using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Clients;

[Trait("Category", "Slow")]
public sealed class OverloadTests
{
    private const long Megabyte = 1 << 20;

    [LinuxFact]
    public async Task The_memory_of_large_requests_that_were_never_completed_goes_back_to_the_system()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilReadyAsync(1);
        var resident = 0L;
        async Task<long> ResidentAsync() => resident = long.Parse((await node.InfoAsync())["used_memory_rss"]);
        var before = await ResidentAsync();
        byte[] part = [.. "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$8000000\r\n"u8, .. new byte[7_900_000]];
        var clients = Enumerable.Range(0, 50).Select(static _ => new TcpClient()).ToList();
        foreach (var client in clients)
        {
            await client.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
            await client.GetStream().WriteAsync(part);
        }
        await Eventually.AreTrueAsync(async () => await ResidentAsync() > before + (300 * Megabyte), Describe);

        clients.ForEach(static client => client.Dispose());

        await Eventually.AreTrueAsync(async () => await ResidentAsync() < before + (100 * Megabyte), Describe);
        string Describe() => $"{resident} bytes are resident, and {before} were before";
    }

    [LinuxFact]
    public async Task A_hundred_thousand_connections_leave_neither_files_nor_memory_behind()
    {
        // The collector would else let as much garbage gather as the processor has cache.
        await using var node = await NodeUnderTest.StartByAsync(["env", "DOTNET_GCgen0size=0x400000"], "n1");
        await node.WaitUntilReadyAsync(1);
        await ComeAndGoAsync(10_000);
        var (files, resident) = (OpenFiles(node), await ResidentAsync());

        await ComeAndGoAsync(100_000);

        await Eventually.AreTrueAsync(
            () => Task.FromResult(OpenFiles(node) <= files + 10), () => $"{OpenFiles(node)} files, {files} before");
        (await ResidentAsync()).ShouldBeLessThan(resident + (50 * Megabyte), "a connection has left 500 bytes");

        async Task<long> ResidentAsync() => long.Parse((await node.InfoAsync())["used_memory_rss"]);

        Task ComeAndGoAsync(int count) => Parallel.ForAsync(0, count, async (_, cancellation) =>
        {
            // Closed by a reset, so that no port is left in TIME_WAIT for other tests to miss.
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
            await socket.ConnectAsync(IPAddress.Loopback, node.GatewayPort, cancellation);
            await socket.SendAsync("PING\n"u8.ToArray(), cancellation);
            (await socket.ReceiveAsync(new byte[5], cancellation)).ShouldBe(5);
        });
    }

    [LinuxFact]
    public async Task Clients_are_turned_away_before_they_have_taken_the_last_file_descriptors()
    {
        const int room = 50;
        await using var node = await NodeUnderTest.StartByAsync(["prlimit", $"--nofile={512 + room}"], "n1");
        node.Output.ShouldContain($"kv.gateway.max-clients is {room}, because the open file limit is 562");
        await node.WaitForLineAsync(static line => line.Contains("ready: serving", StringComparison.Ordinal));
        var clients = Enumerable.Range(0, 12 * room).Select(static _ => new TcpClient()).ToList();
        var answers = new List<string?>();
        foreach (var client in clients)
        {
            await client.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
            // What a client sends to a node that turns it away would have the connection reset.
            answers.Add(await AskAsync(client, answers.Count < room ? "PING\n" : ""));
        }

        answers[..room].ShouldAllBe(static answer => answer == "PONG");
        answers[room..].ShouldAllBe(static answer => answer!.Contains("max number of clients"));
        (await AskAsync(clients[0], "SAVE\n")).ShouldBe("OK");
        clients.ForEach(static client => client.Dispose());

        static async Task<string?> AskAsync(TcpClient client, string command)
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(command));
            using var reader = new StreamReader(client.GetStream(), leaveOpen: true);
            return await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
        }
    }

    private static int OpenFiles(NodeUnderTest node) => Directory.GetFileSystemEntries($"/proc/{node.Pid}/fd").Length;
}
