using System.Net.Sockets;
using System.Text;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>A node process, reached as a client reaches it.</summary>
internal sealed class NodeUnderTest : ProductProcess
{
    private NodeUnderTest(
        string name, string dataFolder, IEnumerable<string> arguments, string[]? launcher, string? build)
        : base("KvStore.Host", arguments, launcher, build) => (Name, DataFolder) = (name, dataFolder);

    public string Name { get; }

    /// <summary>The node's own folder is in this one, under its name.</summary>
    public string DataFolder { get; }

    public int GatewayPort { get; private set; }

    /// <summary>The port for TLS; 0 where the gateway has none of its own.</summary>
    public int TlsPort { get; private set; }

    public string Remoting { get; private set; } = "";

    /// <summary>Where its page, metrics and health checks are.</summary>
    public string Web { get; private set; } = "";

    /// <summary>Starts a node and waits until it listens.</summary>
    public static Task<NodeUnderTest> StartAsync(
        string name,
        int gatewayPort = 0,
        string? remoting = null,
        IEnumerable<string>? seeds = null,
        string? dataFolder = null,
        params string[] more) =>
        UntilListeningAsync(Launch(name, gatewayPort, remoting, seeds, dataFolder, more));

    /// <summary>The same by another program, which becomes it.</summary>
    public static Task<NodeUnderTest> StartByAsync(string[] launcher, string name) =>
        UntilListeningAsync(LaunchBy(launcher, name, 0, remoting: null, seeds: null, dataFolder: null, more: []));

    /// <summary>Starts the process, whatever becomes of it.</summary>
    public static NodeUnderTest Launch(
        string name,
        int gatewayPort = 0,
        string? remoting = null,
        IEnumerable<string>? seeds = null,
        string? dataFolder = null,
        params string[] more) =>
        LaunchBy(launcher: null, name, gatewayPort, remoting, seeds, dataFolder, more);

    /// <summary>The same from the folder of another build; null for this one.</summary>
    public static NodeUnderTest LaunchOf(
        string? build, string name, int gatewayPort = 0, string? remoting = null, IEnumerable<string>? seeds = null,
        string? dataFolder = null, params string[] more) =>
        LaunchBy(launcher: null, name, gatewayPort, remoting, seeds, dataFolder, more, build);

    /// <summary>Waits until a launched node listens, and ends it if it does not.</summary>
    public static async Task<NodeUnderTest> UntilListeningAsync(NodeUnderTest node)
    {
        try
        {
            await node.WaitUntilListeningAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    private static NodeUnderTest LaunchBy(
        string[]? launcher,
        string name,
        int gatewayPort,
        string? remoting,
        IEnumerable<string>? seeds,
        string? dataFolder,
        string[] more,
        string? build = null)
    {
        dataFolder ??= DataFolders.Next();
        var remotingPort = remoting?.Split(':')[1] ?? $"{ReservedPorts.Next()}";
        string[] arguments = [
            "node",
            "--name",
            name,
            "--gateway-port",
            $"{(gatewayPort == 0 ? ReservedPorts.Next() : gatewayPort)}",
            "--remoting-port",
            remotingPort,
            "--web-port",
            "0",
            "--set",
            $"kv.data-folder=\"{dataFolder}\"",
        ];
        return new NodeUnderTest(
            name,
            dataFolder,
            [.. arguments, .. (seeds ?? []).SelectMany(static s => (string[])["--seed", s]), .. more],
            launcher,
            build);
    }

    private async Task WaitUntilListeningAsync()
    {
        var line = await WaitForLineAsync(static l => l.StartsWith("listening ", StringComparison.Ordinal));
        var fields = line.Split(' ')
            .Skip(1)
            .Select(static p => p.Split('=', 2))
            .ToDictionary(static p => p[0], static p => p[1], StringComparer.Ordinal);
        GatewayPort = int.Parse(fields["gateway"].Split(':')[1]);
        TlsPort = fields.TryGetValue("tls", out var tls) ? int.Parse(tls.Split(':')[1]) : 0;
        Remoting = fields["remoting"];
        Web = fields["web"];
    }

    /// <summary>What <c>nc</c> would print: sends the text, and reads until the node closes.</summary>
    public Task<string> TalkAsync(string text) => TalkAsync(GatewayPort, text);

    /// <summary>The same with the node at a port.</summary>
    public static async Task<string> TalkAsync(int port, string text)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", port).WaitAsync(Patience);
        var stream = client.GetStream();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
        client.Client.Shutdown(SocketShutdown.Send);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return await reader.ReadToEndAsync().WaitAsync(Patience);
    }

    /// <summary>One command in text, one line back.</summary>
    public async Task<string> AskAsync(string command) => (await TalkAsync(command + "\n")).Split('\n')[0];

    /// <summary>Many commands in text over one connection, one line back for each.</summary>
    public async Task<IReadOnlyList<string>> AskAllAsync(IEnumerable<string> commands)
    {
        // What is sent ahead must fit into the buffers between here and there, or both would wait for the other to
        // read.
        const int ahead = 200;
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync("127.0.0.1", GatewayPort).WaitAsync(Patience);
        var stream = client.GetStream();
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var answers = new List<string>();
        foreach (var chunk in commands.Chunk(ahead))
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes(string.Join('\n', chunk) + "\n"))
                .AsTask()
                .WaitAsync(Patience);
            foreach (var command in chunk)
                answers.Add(
                    await reader.ReadLineAsync()
                        .WaitAsync(Patience) ?? throw new IOException(
                            $"{Name} closed the connection instead of answering {command}.\n{Output}"));
        }
        return answers;
    }

    public async Task<IReadOnlyDictionary<string, string>> InfoAsync()
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", GatewayPort).WaitAsync(Patience);
        var stream = client.GetStream();
        await stream.WriteAsync("*1\r\n$4\r\nINFO\r\n*1\r\n$4\r\nQUIT\r\n"u8.ToArray());
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var text = await reader.ReadToEndAsync().WaitAsync(Patience);
        return text.Split("\r\n").Select(static l => l.Split(':', 2)).Where(static p => p.Length == 2).ToDictionary(
            static p => p[0], static p => p[1], StringComparer.Ordinal);
    }

    public Task WaitUntilReadyAsync(int members) => Eventually.AreTrueAsync(
        async () =>
        {
            var info = await InfoAsync();
            return info["loading"] == "0" && info["kvstore_members_reachable"] == $"{members}";
        },
        () => $"{Name} did not become ready among {members}:\n{Output}");

    /// <summary>
    /// A node that starts from its data answers reads before it takes writes, where its registration is slow to reach
    /// its disk.
    /// </summary>
    public Task WaitUntilWritableAsync() => Eventually.AreTrueAsync(
        async () => await AskAsync("DEL nothing") == "0", () => $"{Name} takes no writes:\n{Output}");

    /// <summary>Waits until it knows that it has no majority.</summary>
    public Task WaitUntilRefusingAsync() => Eventually.AreTrueAsync(
        async () => (await AskAsync("GET nothing")).StartsWith("ERR READONLY", StringComparison.Ordinal),
        () => $"{Name} does not refuse commands:\n{Output}");
}
