using System.Net;
using System.Net.Sockets;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Proxy;

/// <summary><c>kv proxy</c>: lets any Redis client use a cluster as one Redis that does not fail.</summary>
internal sealed class ProxyCommand(CommandLine line, Terminal terminal)
{
    /// <summary>A node's default limit.</summary>
    private const int MaxClients = 10_000;

    private const int UsualPort = 6379;

    /// <summary>A machine that is off must not hold a failover up for long.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1.5);

    private static readonly byte[] TooMany = [.. "-ERR max number of clients reached\r\n"u8];

    private int _clients;

    /// <summary>Serves until it is interrupted.</summary>
    public async Task<int> RunAsync()
    {
        var options = line.Access.Options(ConnectTimeout);
        foreach (var endpoint in ReadNodes())
            options.Endpoints.Add(endpoint);
        using var stop = new CancellationTokenSource();
        using var interrupt = terminal.OnInterrupt(stop.Cancel);
        using var listener = Listen(line.Data!.Options["--listen"].LastOrDefault() ?? $"{UsualPort}");
        var nodes = new ProxyNodes(options, terminal);
        await nodes.LookAsync(stop.Token);
        terminal.WriteLine($"listening on {listener.LocalEndPoint}, for {string.Join(", ", options.Endpoints)}");
        await Task.WhenAll(nodes.FollowAsync(stop.Token), AcceptAsync(listener, nodes, options, stop.Token));
        return ExitCode.Ok;
    }

    private static Socket Listen(string address)
    {
        if (address.Contains('/', StringComparison.Ordinal))
            return SocketFile.Listen(Path.GetFullPath(address), UnixFileMode.None, $"cannot listen on {address}");
        if (!IPEndPoint.TryParse(address.All(char.IsAsciiDigit) ? $"127.0.0.1:{address}" : address, out var endpoint))
            throw new UsageException("--listen takes a port, an address with a port, or the path of a Unix socket");
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(endpoint);
            socket.Listen();
            return socket;
        }
        catch (SocketException error)
        {
            socket.Dispose();
            throw new IOException($"cannot listen on {endpoint}: {error.Message}", error);
        }
    }

    private IEnumerable<KvEndpoint> ReadNodes()
    {
        var given = line.Data!.Options["--at"]
            .SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries))
            .DefaultIfEmpty($"{line.Endpoint}");
        // The text is not quoted, because it may be a URL with a password.
        return given.Select(static text =>
            KvEndpoint.TryParse(text.All(char.IsAsciiDigit) ? $"localhost:{text}" : text, KvEndpoint.UsualPort)
            ?? throw new UsageException("--at takes the nodes, such as n1:6100,n2:6100,n3:6100")).Distinct();
    }

    private async Task AcceptAsync(Socket listener, ProxyNodes nodes, KvClientOptions options, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                _ = ServeAsync(await listener.AcceptAsync(stop), nodes, options, stop);
            }
            catch (SocketException error)
            {
                // As when the process has no file descriptor left.
                terminal.WriteError($"kv: cannot accept a client: {error.Message}");
                await terminal.Pause(TimeSpan.FromSeconds(1));
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(Socket client, ProxyNodes nodes, KvClientOptions options, CancellationToken stop)
    {
        try
        {
            using var closing = stop.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), client);
            if (Interlocked.Increment(ref _clients) > MaxClients)
                await client.SendAsync(TooMany, stop);
            else
                await ProxyConnection.RunAsync(client, nodes, options);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The client has gone.
        }
        finally
        {
            client.Dispose();
            Interlocked.Decrement(ref _clients);
        }
    }
}
