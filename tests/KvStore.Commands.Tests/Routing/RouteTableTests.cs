using System.Text;
using KvStore.Commands.Execution;

namespace KvStore.Commands.Tests.Routing;

/// <summary>
/// Sends every command on data to each kind of node at each level, and compares where it runs with routes.txt.
/// <c>KV_WRITE_PAGES=1</c> writes that file if it is missing.
/// </summary>
[Trait("Category", "Gate")]
public sealed class RouteTableTests
{
    private const int LineLength = 120;
    private const int CellWidth = 12;

    private const string Legend = """
        Where a request runs, by the connection's level (rows) and the node that gets it (columns; see NodeRole).

          here     on that node, at once               leader   on the leader
          barrier  there, once it has caught up        round    in a round of consensus
          index    there, after ReadIndex              replica  on any node of the key's group
          -CODE    nowhere: it is refused with this error

        """;

    private static readonly string[] Levels =
    [
        "default", "one", "READ one", "WRITE one", "leader", "quorum", "WRITE quorum", "all", "linearizable",
    ];

    private static readonly RouteRequest[] Variants =
    [
        new("set+NX", "set", "SET KEY v NX"),
        new("del+list", "del", "DEL KEY") { Before = "RPUSH KEY v" },
        new("xread+key", "xread", "XREAD STREAMS KEY 0"),
        new("exec+empty", "exec", "MULTI", "EXEC"),
        new("exec+get", "get", "MULTI", "GET KEY", "EXEC"),
        new("exec+bf.exists", "bf.exists", "MULTI", "BF.EXISTS KEY v", "EXEC"),
        new("exec+set", "set", "MULTI", "SET KEY v", "EXEC"),
        new("watch+exec+get", "get", "WATCH KEY", "MULTI", "GET KEY", "EXEC"),
        new("ping", "ping", "PING"),
    ];

    [Fact]
    public void Every_command_runs_where_the_table_says()
    {
        var path = Path.Combine(Repository.Root, "tests", "KvStore.Commands.Tests", "Routing", "routes.txt");
        RouteRequest[] requests = [.. StoreCommands.Table.WithSubcommands.Where(UsesData).Select(CallOf), .. Variants];

        var table = Print(requests, [.. Enum.GetValues<NodeRole>().Select(role => Observe(role, requests))]);

        if (!File.Exists(path) && Environment.GetEnvironmentVariable("KV_WRITE_PAGES") == "1")
            File.WriteAllText(path, table);
        var stored = File.ReadAllText(path);
        table.Split('\n').Except(stored.Split('\n')).ShouldBeEmpty(
            "For a new command, delete routes.txt, run this with KV_WRITE_PAGES=1, and read the diff.");
        table.ShouldBe(stored);
    }

    private static bool UsesData(CommandSpec spec) => !spec.Has(CommandFlags.Admin) && spec.Subcommands.Count == 0
        && !spec.Has(CommandTraits.Resumes)
        && (spec.Has(CommandFlags.ReadOnly | CommandFlags.Write | CommandFlags.Watches) || spec.IsScript);

    // The place is chosen before the arguments are read, so they may be wrong. Then nothing blocks either.
    private static RouteRequest CallOf(CommandSpec spec)
    {
        var name = spec.Name.Split('|');
        var (count, numkeys) = (Math.Abs(spec.Arity), 1 + Array.IndexOf(spec.Syntax.Split(' '), "numkeys"));
        var arguments = Enumerable.Range(0, count).Select(index => spec.IsKey(index, count) ? "KEY" : "x").ToList();
        if (numkeys > 0)
            arguments.InsertRange(numkeys, ["1", "KEY"]);
        return new(spec.Name, spec.Name, string.Join(' ', [.. name, .. arguments.Skip(name.Length)]));
    }

    // By level and request.
    private static string[][] Observe(NodeRole role, RouteRequest[] requests)
    {
        using var stage = new RouteStage(role);
        return Array.ConvertAll(Levels, level => stage.Observe(level, requests));
    }

    // Commands with the same routes share a table.
    private static string Print(RouteRequest[] requests, string[][][] places)
    {
        var text = new StringBuilder(Legend.ReplaceLineEndings("\n"));
        foreach (var same in requests.Index().GroupBy(row => TableOf(row.Index, places), static row => row.Item.Title))
            text.Append('\n').Append(Wrap(same)).Append(same.Key);
        return text.ToString();
    }

    private static string TableOf(int request, string[][][] places) =>
        Row("", Enum.GetNames<NodeRole>()) + string.Concat(Levels.Select((level, at) =>
            Row(level, places.Select(ofRole => ofRole[at][request]))));

    private static string Row(string title, IEnumerable<string> cells) =>
        $"  {string.Join(' ', cells.Prepend(title).Select(static cell => cell.PadRight(CellWidth)))}".TrimEnd() + "\n";

    private static string Wrap(IEnumerable<string> words)
    {
        var (text, column) = (new StringBuilder(), 0);
        foreach (var word in words)
        {
            var separator = column == 0 ? "" : column + 1 + word.Length > LineLength ? "\n" : " ";
            column = separator == "\n" ? word.Length : column + separator.Length + word.Length;
            text.Append(separator).Append(word);
        }
        return text.Append('\n').ToString();
    }
}
