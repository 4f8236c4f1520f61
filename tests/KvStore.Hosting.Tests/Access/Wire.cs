using System.Net.Sockets;
using System.Text;

namespace KvStore.Hosting.Tests.Access;

/// <summary>Talks to a node as a client on another connection each time.</summary>
internal static class Wire
{
    /// <summary>Returns the first word of each line of the replies.</summary>
    public static async Task<string> SendAsync(KvNode node, params string[] commands)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(node.Gateway);
        using var reader = new StreamReader(client.GetStream());
        var words = new List<string?>();
        foreach (var command in commands)
        {
            await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(command + "\r\n"));
            words.Add((await reader.ReadLineAsync())?.Split(' ')[0]);
        }
        return string.Join(' ', words);
    }

    /// <summary>Waits until every running node accepts a login.</summary>
    public static async Task AcceptEverywhereAsync(KvTestCluster cluster, string login)
    {
        foreach (var node in cluster.Nodes.Where(static node => node.IsRunning))
        {
            await Eventually.AreTrueAsync(
                async () => await SendAsync(node.Node, $"AUTH {login}") == "+OK", () => $"{node} refuses {login}");
        }
    }

    /// <summary>The doctor's findings about users, each as <c>problem: …</c> or <c>advice: …</c>.</summary>
    public static async Task<string> AskDoctorAsync(KvNode node)
    {
        var fields = (await node.Client.ExecuteAsync("INFO", "doctor")).ToString().Split("\r\n")
            .Select(static line => line.Split(':', 2))
            .Where(static parts => parts.Length == 2)
            .ToDictionary(static parts => parts[0], static parts => parts[1], StringComparer.Ordinal);
        var findings = fields.Where(static field => field.Value == "users").Select(static f => f.Key.Split('_')[0]);
        return string.Join('\n', findings.Select(concern =>
            $"{(fields[$"{concern}_advice"] == "1" ? "advice" : "problem")}: {fields[$"{concern}_problem"]}"));
    }

    /// <summary>Waits for a finding, whose names a node finds in the background.</summary>
    public static async Task AwaitDoctorAsync(KvNode node, string level, string ending)
    {
        var found = "";
        await Eventually.AreTrueAsync(
            async () => (found = await AskDoctorAsync(node)).EndsWith(ending, StringComparison.Ordinal), () => found);
        found.ShouldStartWith(level);
    }
}
