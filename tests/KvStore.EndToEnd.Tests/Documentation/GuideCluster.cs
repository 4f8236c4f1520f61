using System.Diagnostics;
using System.Text.RegularExpressions;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Documentation;

/// <summary>The guide's <c>local</c> on reserved ports and a new folder, and a terminal to type into.</summary>
internal sealed partial class GuideCluster : ProductProcess
{
    private const int ShownGateway = 6100;
    private const int ShownWeb = 8080;

    private readonly int _gateway;
    private readonly int _nodes;
    private readonly string _folder;

    public GuideCluster(int nodes, int groups)
        : this(nodes, groups, ReservedPorts.NextRange(3 * nodes), DataFolders.Next())
    {
    }

    // With these timeouts, a pause of a busy machine neither replaces the leader nor makes a read local.
    private GuideCluster(int nodes, int groups, int gateway, string folder)
        : base(
            "KvStore.Host",
            [
                "local", $"{nodes}", "--groups", $"{groups}", "--set", $"kv.data-folder=\"{folder}\"",
                "--set", "kv.consistency.leader-timeout=10s", "--set", "kv.consistency.timeout=60s",
                "--gateway-port", $"{gateway}", "--web-port", $"{gateway + nodes}",
                "--remoting-port", $"{gateway + (2 * nodes)}",
            ]) => (_gateway, _nodes, _folder) = (gateway, nodes, folder);

    public Task WaitUntilReadyAsync() => WaitForLineAsync(static l => l.StartsWith("Try:", StringComparison.Ordinal));

    /// <summary>Types the page's commands into one shell, and returns what its terminal then shows.</summary>
    public async Task<string> RunAsync(GuidePage page)
    {
        var file = Path.Combine(DataFolders.Next(), "commands");
        // A later -p overrides this one, which stands for kv's default port. The shell ignores the guide's alias.
        var program = Quote(Path.Combine(AppContext.BaseDirectory, "kv.dll"));
        var kv = $"kv() {{ dotnet {program} --timeout 60 -p {_gateway} \"$@\"; }}";
        await File.WriteAllLinesAsync(
            file, [kv, .. page.Commands.Select(command => $"echo {Quote("$ " + command)}\n{WithOwnPorts(command)}")]);
        using var shell = Process.Start(new ProcessStartInfo("script", ["-qefc", $"bash {Quote(file)}", "/dev/null"])
        {
            WorkingDirectory = Path.GetDirectoryName(file),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
            Environment = { ["TERM"] = "dumb", ["no_proxy"] = "*" },
        })!;
        try
        {
            var output = await shell.StandardOutput.ReadToEndAsync().WaitAsync(Patience);
            return Progress().Replace(output.Replace("\r\n", "\n", StringComparison.Ordinal), "");
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Removes the page's keys, indexes and settings, so that the next page does not depend on them.</summary>
    public async Task UndoAsync(GuidePage page)
    {
        string[] commands =
        [
            .. from command in page.Commands
               where command.StartsWith("kv CONFIG SET ", StringComparison.Ordinal)
               from setting in command.Split(' ').Skip(3).Chunk(2)
               select $"CONFIG UNSET {setting[0]}",
            "FLUSHALL",
        ];
        foreach (var command in commands)
            (await NodeUnderTest.TalkAsync(_gateway, command + "\n")).ShouldBe("OK\n", command);
    }

    /// <summary>Ends <c>local</c> in order, so that it stops its nodes.</summary>
    public async Task StopAsync()
    {
        if (!HasExited)
            Terminate();
        await WaitForExitAsync();
        await DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private string WithOwnPorts(string command) => Port().Replace(command, match =>
    {
        var port = int.Parse(match.Value);
        var (shownFirst, first) = port >= ShownWeb ? (ShownWeb, _gateway + _nodes) : (ShownGateway, _gateway);
        (port - shownFirst).ShouldBeInRange(0, _nodes - 1, $"No node has the port in: {command}");
        return $"{first + port - shownFirst}";
    });

    [GeneratedRegex(@"(?<=-p |--at |localhost:|127\.0\.0\.1:)\d+", RegexOptions.None, 5000)]
    private static partial Regex Port();

    // A progress bar is overwritten after a carriage return. A slot move says "waiting:" only if it is delayed.
    [GeneratedRegex(@"^(?:.*\r)?waiting: .*\n|^.*\r", RegexOptions.Multiline, 5000)]
    private static partial Regex Progress();
}
