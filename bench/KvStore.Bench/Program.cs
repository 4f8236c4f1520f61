using System.CommandLine;
using System.Text;
using KvStore.Bench.Parts;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

Part[] all =
    [.. Throughput.Parts, .. Lifecycle.Parts, .. Collections.Parts, Patterns.Part, Sharding.Part, Importing.Part];
var names = new Argument<string[]>("PART")
{
    Description = string.Join('\n', all.Select(static p => $"{p.Name}: {p.Title}")),
};
names.AcceptOnlyFromAmong([.. all.Select(static p => p.Name)]);
var rounds = new Option<int>("--rounds")
{
    Description = "How often each is measured.",
    DefaultValueFactory = static _ => 5,
};
var scale = new Option<double>("--scale")
{
    Description = "Part of the requests and keys.",
    DefaultValueFactory = static _ => 1,
};
var output = new Option<DirectoryInfo?>("--output")
{
    Description = "A folder for results.md and results.svg.",
    HelpName = "FOLDER",
};
var other = new Option<FileInfo?>("--base")
{
    Description = "KvStore.Host of another build, which is measured in turns with this one.",
    HelpName = "PROGRAM",
};
var root = new RootCommand(
    "KvStore beside Redis, Garnet, memcached and etcd on this machine, in turns. Without a PART, all of them.")
{
    names, rounds, scale, output, other,
};
root.SetAction(async parsed =>
{
    var asked = parsed.GetValue(names)!;
    var parts = all.Where(p => asked.Length == 0 || asked.Contains(p.Name, StringComparer.Ordinal)).ToArray();
    var noise = new Noise();
    using var launcher = new Launcher();
    var bench = new Bench(launcher, noise, parsed.GetValue(rounds), parsed.GetValue(scale))
    {
        Base = parsed.GetValue(other)?.FullName,
    };
    var figures = new List<Figure>();
    var text = new StringBuilder();
    foreach (var part in parts)
    {
        var measured = await part.RunAsync(bench);
        if (measured.Count == 0)
            continue;
        figures.AddRange(measured);
        var tables = measured.GroupBy(static f => f.Unit, StringComparer.Ordinal)
            .Select(static f => Report.Table([.. f]));
        var table = $"## {part.Title} (`{part.Name}`)\n\n{string.Join('\n', tables)}\n";
        text.Append(table);
        Console.Write(table);
    }
    var head = $"`bench/run {string.Join(' ', asked)} --rounds {bench.Rounds} --scale {bench.Scale}"
        + $"{(bench.Base is null ? "" : " --base …")}`, {DateTime.UtcNow:yyyy-MM-dd},\n"
        + $"{Environment.ProcessorCount} processors, medians of {bench.Rounds} rounds;\n{noise}.";
    Console.WriteLine(head);
    if (parsed.GetValue(output) is not { } folder)
        return 0;
    folder.Create();
    await File.WriteAllTextAsync(
        Path.Combine(folder.FullName, "results.md"),
        $"# Measured\n\n{head}\n\n![Ratios](results.svg)\n\n{text.ToString().TrimEnd()}\n");
    await File.WriteAllTextAsync(Path.Combine(folder.FullName, "results.svg"), Report.Chart(figures));
    return 0;
});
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
