using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace KvStore.Hosting.Tests.Races;

/// <summary>The ways in which a client reaches a node.</summary>
public enum Entrance
{
    Resp,
    Text,
    Http,
    Embedded,
}

/// <summary>A connection to one node, which prints a scalar reply in the same way for every entrance.</summary>
internal sealed class NodeConnection(Func<string[], Task<string>> send, IDisposable? owned) : IDisposable
{
    public const string Nil = "(nil)";

    public static async Task<NodeConnection> OpenAsync(KvTestNode node, Entrance entrance)
    {
        switch (entrance)
        {
            case Entrance.Resp:
                var connection = await KvConnection.OpenAsync(KvEndpoint.Parse(node.ConnectionString));
                return new(command => ExecuteAsync(connection, command), connection);
            case Entrance.Text:
                var socket = new TcpClient { NoDelay = true };
                await socket.ConnectAsync(node.Node.Gateway);
                var lines = new StreamReader(socket.GetStream());
                return new(command => SendLineAsync(lines, command), socket);
            case Entrance.Http:
                var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
                http.BaseAddress = node.Node.ConsoleUrl;
                return new(command => PostAsync(http, command), http);
            default:
                return new(command => ExecuteAsync(node.Node.Client, command), owned: null);
        }
    }

    public Task<string> SendAsync(params string[] command) => send(command);

    public void Dispose() => owned?.Dispose();

    private static async Task<string> ExecuteAsync(KvCommands client, string[] command) =>
        (await client.ExecuteAsync(Array.ConvertAll(command, static word => (KvValue)word))).ToString();

    private static async Task<string> SendLineAsync(StreamReader lines, string[] command)
    {
        var arguments = command.Skip(1).Select(static word => $"\"{word}\"");
        await lines.BaseStream.WriteAsync(
            Encoding.UTF8.GetBytes($"{command[0]} {string.Join(' ', arguments)}\n"));
        return (await lines.ReadLineAsync()).ShouldNotBeNull();
    }

    private static async Task<string> PostAsync(HttpClient http, string[] command)
    {
        var json = JsonSerializer.Serialize(new { commands = new[] { command } });
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await http.PostAsync("/api/v1/commands", body);
        var answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        var reply = answer.GetProperty("replies")[0];
        return reply.ValueKind == JsonValueKind.Null ? Nil : reply.ToString();
    }
}
