using System.IO.Compression;
using System.Text;
using KvStore.Bench.Indexes;
using KvStore.Bench.Results;
using KvStore.Search.Language;

namespace KvStore.Bench.Parts;

/// <summary>Compares our index with Lucene.Net's in this process, by heap size and CPU time.</summary>
internal sealed class BesideLucene(Bench bench, string data, Entry[] entries)
{
    private const string Name = "search-lucene";
    private const string DictionaryPath = "/usr/share/dictd/gcide.dict.dz";
    private const string Cpu = "CPU µs";

    /// <summary>The dictionary has about this many paragraphs. A larger run repeats them.</summary>
    private const int Documents = 250_000;

    private const string Union = "water|small|used|form|part|body|state|kind|place|person"
        + "|plant|light|large|make|time|great|animal|color|order|power";

    private static readonly string[] Engines = ["Lucene.Net", "KvStore"];

    public static Part Part { get; } =
        new(Name, "Size and speed of an index beside Lucene.Net's, in one process", RunAsync) { Alias = "search" };

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var (random, keys) = (new Random(1), Enumerable.Range(0, bench.Scaled(Documents)));
        Entry[] tagged = [.. keys.Select(i => new Entry($"doc:{i}", null, $"t{i % 1000}", random.Next(1_000_000)))];
        var figures = await new BesideLucene(bench, "tag and number", tagged).CompareAsync(
            ("a tag", ["@tag:{t7}"]), ("a range of 1 %", ["@number:[0 9999]"]), ("all", ["*"]),
            ("all, by number", ["*", "SORTBY", "number", "DESC"]));
        if (!File.Exists(DictionaryPath))
        {
            await Console.Error.WriteLineAsync("Text is left out: dict-gcide is not installed");
            return figures;
        }
        await using var file = new GZipStream(File.OpenRead(DictionaryPath), CompressionMode.Decompress);
        using var reader = new StreamReader(file, Encoding.Latin1);
        // The dictionary puts pronunciations between backslashes, which only we would read as escapes.
        var texts = (await reader.ReadToEndAsync()).Replace('\\', '/').Split("\n\n");
        Entry[] paragraphs = [.. keys.Select(i => new Entry($"doc:{i}", texts[i % texts.Length]))];
        figures.AddRange(await new BesideLucene(bench, "text", paragraphs).CompareAsync(
            ("a word", ["water"]), ("a very common word", ["webster"]), ("both words", ["water webster"]),
            ("a phrase", ["\"fresh water\""]), ("any of 20 words", [Union]), ("a prefix", ["co*"])));
        return figures;
    }

    // The mean of as many calls as fit in the time.
    private static double Time(Action action, double minMs)
    {
        var (start, calls) = (Environment.CpuUsage.TotalTime, 0);
        double ElapsedMs() => (Environment.CpuUsage.TotalTime - start).TotalMilliseconds;
        while (calls == 0 || ElapsedMs() < minMs)
        {
            for (var end = calls + 1 + (calls / 4); calls < end; calls++)
                action();
        }
        return 1000 * ElapsedMs() / calls;
    }

    private static Search.Model.Selection Parse(string[] query) =>
        SearchRequest.Parse(OwnIndex.Schema, ["FT.SEARCH", "bench", .. query, "VERBATIM"]).Selection;

    private async Task<List<Figure>> CompareAsync(params (string Row, string[] Query)[] queries)
    {
        using IBenchIndex lucene = new LuceneIndex(), own = new OwnIndex();
        IBenchIndex[] indexes = [lucene, own];
        var builds = Array.ConvertAll(indexes, Build);
        List<Figure> figures =
        [
            .. FiguresOf("size", "bytes a document", [.. builds.Select(static b => new List<double> { b.Bytes })]),
            .. FiguresOf("a new document", Cpu, [.. builds.Select(static b => new List<double> { b.Microseconds })]),
        ];
        foreach (var (row, query) in queries)
        {
            var selection = Parse(query);
            var totals = string.Join(" or ", indexes.Select(index => index.Select(selection).Total).Distinct());
            await MeasureAsync($"{row}, {totals} matches", index => index.Select(selection));
        }
        var (random, first) = (new Random(2), Parse(queries[0].Query));
        Entry Any() => entries[random.Next(entries.Length)];
        IEnumerable<Entry> Changes(int count) => Enumerable.Range(0, count).Select(_ => Any() with { Key = Any().Key });
        await MeasureAsync("1,000 updates", index => index.Apply(Changes(1000)));
        await MeasureAsync($"an update and a query for {queries[0].Row}", index =>
        {
            index.Apply(Changes(1));
            index.Select(first);
        });
        return figures;

        async Task MeasureAsync(string row, Action<IBenchIndex> action)
        {
            if (!bench.Wants($"{data}: {row}"))
                return;
            var sampleMs = 300 * Math.Min(1, bench.Scale);
            Array.ForEach(indexes, index => Time(() => action(index), 4 * sampleMs));
            var times = await bench.InTurnsAsync(indexes, own => Task.FromResult(Time(() => action(own), sampleMs)));
            figures.AddRange(FiguresOf(row, Cpu, times));
        }
    }

    private (double Bytes, double Microseconds) Build(IBenchIndex index)
    {
        // The first document loads each library's static tables.
        index.Apply(entries.Take(1));
        var before = LiveBytes();
        var microseconds = Time(() => index.Apply(entries.Skip(1)), 0);
        double bytes = LiveBytes() - before;
        return (bytes / entries.Length, microseconds / entries.Length);
    }

    private static long LiveBytes()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        var report = GC.GetGCMemoryInfo();
        return report.HeapSizeBytes - report.FragmentedBytes;
    }

    private IEnumerable<Figure> FiguresOf(string row, string unit, List<double>[] samples) =>
        Engines.Zip(samples, (engine, values) => new Figure(Name, $"{data}: {row}", engine, unit, values));
}
