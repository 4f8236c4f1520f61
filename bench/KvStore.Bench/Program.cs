using System.CommandLine;
using System.Diagnostics;
using KvStore.Bench.Counting;
using KvStore.Bench.Parts;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

Part[] all =
[
    .. Throughput.Parts, .. Lifecycle.Parts, Growth.Part, .. Collections.Parts, Patterns.Part, Sharding.Part,
    Importing.Part, .. Footprint.Parts, .. Resting.Parts, Bitmaps.Part, HitRates.Part, Features.Part, Cliffs.Part,
    .. ThreeNodes.Parts, .. SafeNodes.Parts, .. Searching.Parts, BloomFilters.Part, TimeSeries.Part,
    .. Histories.Parts, Following.Part, ColdValues.Part, .. Replays.Parts, Stalls.Part, TailLatency.Part,
];
var names = new Argument<string[]>("PART")
{
    Description = string.Concat(
            Selection.All.Select(static s => $"{s.Name}: {s.Title}; about 7 minutes with --rounds 3\n"))
        + string.Join('\n', all.Select(static p => $"{p.Name}: {p.Title}")),
    HelpName = "PART",
};
var partNames = all.Select(static p => p.Name).Union(all.Select(static p => p.Alias), StringComparer.Ordinal);
names.AcceptOnlyFromAmong([.. Selection.All.Select(static s => s.Name), .. partNames]);
var rounds = new Option<int>("--rounds")
{
    Description = "How often each is measured.",
    DefaultValueFactory = static _ => 5,
};
var scale = new Option<double>("--scale")
{
    Description = "Multiplies the requests, keys and times. Figures below 1 are less reliable.",
    DefaultValueFactory = static _ => 1,
};
var rows = new Option<string?>("--rows")
{
    Description = "Measures only the loads and data shapes whose row contains this text.",
    HelpName = "TEXT",
};
var commands = ListOption<string>("--commands", "For cliffs: only these commands, or reads, or writes.");
var sizes = ListOption("--sizes", "For cliffs: the members of a key.", 1000, 100_000, 1_000_000);
var levels = ListOption("--levels", "For cliffs: the consistency levels.", "default", "linearizable");
var output = new Option<DirectoryInfo?>("--output")
{
    Description = "A folder for results.md and, if the run has rows of the summary, results.svg.",
    HelpName = "FOLDER",
};
var other = new Option<FileInfo?>("--base")
{
    Description = "KvStore.Host of another build, which is measured in turns with this one.",
    HelpName = "PROGRAM",
};
var root = new RootCommand(
    """
    KvStore beside Redis, Valkey, Garnet, memcached and etcd on this machine, in turns. Without a PART, all of them.
    Needs redis-server and redis-benchmark. The others are left out unless they are on PATH:
      micromamba create -p ~/peers -c conda-forge valkey-server etcd
      dotnet tool install --global garnet-server
      PATH=$PATH:~/peers/bin    # last, because Valkey's package also has a redis-server
    Valkey runs the JSON rows only if KV_JSON_MODULE is the path of valkey-json's libjson.so.
    The rows of job queues need sidekiq, and Node.js with npm for BullMQ and the rate limiter.
    `first-jobs` also measures the plain build, after `dotnet build -c Release`.
    `search` runs all search parts. Vectors need Debian's dataset-fashion-mnist, and Redis 8 as redis8-server.
    The text rows of search-lucene need Debian's dict-gcide.
    `cold` needs 40 GB on the disk of TMPDIR, and fio for the disk's own rate.
    """)
{
    names, rounds, scale, rows, commands, sizes, levels, output, other, Budget.CreateCommand(),
};
root.SetAction(RunAsync);
try
{
    // The library's own handler says nothing of a cancellation, which is how some clients report a time-out.
    return await root.Parse(args).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
}
catch (Exception error)
{
    await Console.Error.WriteLineAsync(error.ToString());
    return 1;
}

static Option<T[]> ListOption<T>(string name, string description, params T[] defaults) => new(name)
{
    Description = description,
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => defaults,
};

string CommandLineOf(ParseResult parsed)
{
    var command = string.Join(' ', ["bench/run", .. parsed.GetValue(names)!])
        + $" --rounds {parsed.GetValue(rounds)} --scale {parsed.GetValue(scale)}";
    if (parsed.GetValue(rows) is { } text)
        command += $" --rows '{text}'";
    foreach (var list in new Option[] { commands, sizes, levels })
    {
        if (parsed.GetResult(list) is { Implicit: false } given)
            command += $" {list.Name} {string.Join(' ', given.Tokens)}";
    }
    return command + (parsed.GetValue(other) is null ? "" : " --base …");
}

async Task<int> RunAsync(ParseResult parsed, CancellationToken interrupted)
{
    var asked = parsed.GetValue(names)!;
    bool IsAsked(string name) => asked.Contains(name, StringComparer.Ordinal);
    bool IsNamed(Part part) => IsAsked(part.Name) || IsAsked(part.Alias);
    var selections = Selection.All.Where(s => IsAsked(s.Name)).ToArray();
    // A part that is also asked for by name runs once, in full.
    var narrowed = Selection.PartsOf(selections, all, parsed.GetValue(rows) ?? "").Where(p => !IsNamed(p));
    var (roundCount, factor, program) = (parsed.GetValue(rounds), parsed.GetValue(scale), parsed.GetValue(other));
    if (roundCount < 1 || !(factor > 0))
    {
        await Console.Error.WriteLineAsync("--rounds and --scale must be greater than 0.");
        return 1;
    }
    var noise = new Noise();
    var page = new ResultsPage(CommandLineOf(parsed), roundCount, noise)
    {
        HasSummary = IsAsked(Selection.Peers.Name) || selections.Length == 0,
        HasClusterSummary = IsAsked(Selection.Cluster.Name) || asked.Length == 0,
    };
    var failed = new List<string>();
    foreach (var part in narrowed.Concat(all.Where(p => asked.Length == 0 || IsNamed(p))))
    {
        var (heading, clock) = ($"{part.Title} (`{part.Name}`)", Stopwatch.StartNew());
        using var launcher = new Launcher();
        await using var onInterrupt = interrupted.Register(launcher.Dispose);
        try
        {
            var bench = new Bench(launcher, noise, roundCount, factor)
            {
                Base = program?.FullName,
                RowText = parsed.GetValue(rows) ?? "",
                Commands = parsed.GetValue(commands)!,
                Sizes = parsed.GetValue(sizes)!,
                Levels = parsed.GetValue(levels)!,
            };
            if (await part.RunAsync(bench) is { Count: > 0 } figures)
                Console.Write(await page.AddAsync(heading, bench.Notes, figures));
            await Console.Error.WriteLineAsync($"{part.Name} took {clock.Elapsed.TotalSeconds:0} s\n");
        }
        catch (Exception error) when (!interrupted.IsCancellationRequested)
        {
            failed.Add(part.Name);
            Console.Write(page.AddFailure(heading, error));
            await Console.Error.WriteLineAsync(error.ToString());
        }
        catch (Exception)
        {
            // The interrupt has killed the part's servers. The status is a shell's for SIGINT.
            return 130;
        }
        if (parsed.GetValue(output) is { } folder)
            await page.WriteAsync(folder);
    }
    Console.Write(page.Head());
    if (failed.Count > 0)
        await Console.Error.WriteLineAsync($"Failed: {string.Join(", ", failed)}");
    return failed.Count == 0 ? 0 : 1;
}
