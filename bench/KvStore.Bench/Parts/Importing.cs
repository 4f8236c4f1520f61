using System.Globalization;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Compares <c>kv import</c> with <c>redis-cli --pipe</c> on one node, and measures its memory.</summary>
internal static class Importing
{
    private const int MillionKeys = 1_000_000;

    private static readonly string Value = new('0', 64);

    private static readonly Loader Pipe = new(
        "redis-cli --pipe", static key => LineLoad.Resp("SET", key, Value), "exec redis-cli -p $1 --pipe < \"$2\"");

    private static readonly Loader JsonLines = new(
        "kv import, JSON Lines",
        static key => $$"""{"db":0,"key":"{{key}}","type":"string","value":"{{Value}}"}""" + "\n",
        "exec \"$0\" import --at $1 \"$2\"");

    private static readonly Loader Csv =
        JsonLines with { Name = "kv import, CSV", Record = static key => $"{key},{Value}\n" };

    public static Part Part { get; } =
        new("import", "Loading a file into an empty node, from the start of the program to its end", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var keys = bench.Scaled(MillionKeys);
        await using var server = await Contender.KvStore("KvStore").StartAsync(bench.Launcher);
        var runs = new[] { Pipe, JsonLines, Csv }
            .Select(loader => (Loader: loader, File: Write(bench, loader, keys), Samples: new List<ToolRun>()))
            .ToList();
        // The first round warms the node up.
        for (var round = 0; round <= bench.Rounds; round++)
        {
            foreach (var (loader, file, samples) in runs)
            {
                bench.Noise.Sample();
                var sample = await LoadAsync(server, loader, file, keys);
                if (round > 0)
                    samples.Add(sample);
            }
        }
        var large = await LoadAsync(server, JsonLines, Write(bench, JsonLines, 10 * keys), 10 * keys);
        var usualMb = Figure.MedianOf(runs[1].Samples.Select(static sample => sample.PeakMb));
        const string memoryUnit = "MB of peak resident memory";
        return
        [
            .. from run in runs
               let rates = run.Samples.ConvertAll(sample => keys / sample.Seconds)
               select new Figure("import", $"{keys:N0} keys", run.Loader.Name, "keys a second", rates),
            new("import", "kv", $"{keys:N0} keys", memoryUnit, [usualMb]),
            new("import", "kv", $"{10 * keys:N0} keys", memoryUnit, [large.PeakMb]),
        ];
    }

    private static string Write(Bench bench, Loader loader, int keys)
    {
        var path = Path.Combine(bench.Launcher.FolderOf("import"), bench.Launcher.NextName("input"));
        using var file = new StreamWriter(path);
        foreach (var key in Filler.Keys(keys))
            file.Write(loader.Record(key));
        return path;
    }

    private static async Task<ToolRun> LoadAsync(Server server, Loader loader, string file, int keys)
    {
        await Resp.CallAsync(server.Port, "FLUSHALL");
        var port = server.Port.ToString(CultureInfo.InvariantCulture);
        var run = await ToolRun.MeasureAsync("/bin/sh", "-c", loader.Script, ToolRun.Kv, port, file);
        if ((await Resp.CallAsync(server.Port, "DBSIZE")).Integer != keys)
            throw new InvalidOperationException($"{loader.Name} has lost keys.");
        return run;
    }

    /// <summary>A program that loads a file. Its script gets the path of kv, the port and the file.</summary>
    private sealed record Loader(string Name, Func<string, string> Record, string Script);
}
