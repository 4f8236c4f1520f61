using System.Text.RegularExpressions;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>The README's <c>local</c>, on reserved ports and a new folder.</summary>
internal sealed class ReadmeCluster : ProductProcess
{
    private const int Nodes = 3;
    private const int FirstGateway = 6100;

    public ReadmeCluster()
        : this(ReservedPorts.NextRange(2 * Nodes), DataFolders.Next())
    {
    }

    private ReadmeCluster(int gateway, string folder)
        : base(
            "KvStore.Host",
            [
                "local", "--set", $"kv.data-folder=\"{folder}\"", "--gateway-port", $"{gateway}",
                "--remoting-port", $"{gateway + Nodes}", "--web-port", "0",
            ]) => (Ports, Folder) = ([.. Enumerable.Range(gateway, Nodes)], folder);

    public IReadOnlyList<int> Ports { get; }

    /// <summary>The README's commands and their output, with this cluster's ports and process id.</summary>
    public string Transcript => Regex.Replace(
        File.ReadAllText(Path.Combine(Repository.Root, "README.md")).Split("```console\n")[1].Split("```")[0],
        @"\b610\d\b|(?<=kill -9 )\d+",
        number => $"{(number.Length == 4 ? Ports[int.Parse(number.Value) - FirstGateway] : FirstPid)}",
        RegexOptions.None,
        Patience);

    public int FirstPid =>
        int.Parse(Regex.Match(Output, @"(?<=^n1 +)\d+", RegexOptions.Multiline, Patience).Value);

    public IEnumerable<string> Commands =>
        from line in Transcript.Split('\n')
        where line.StartsWith("$ ", StringComparison.Ordinal)
        select line[2..];

    private string Folder { get; }

    public Task WaitUntilReadyAsync() => WaitForLineAsync(static l => l.StartsWith("Try:", StringComparison.Ordinal));

    public async Task StopAsync()
    {
        Terminate();
        (await WaitForExitAsync()).ShouldBe(0, Output);
        Directory.Delete(Folder, recursive: true);
    }
}
