using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Commands.Views.Settings;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>Runs <c>kv shards</c>: a table of the groups, and the state of the rebalance.</summary>
internal sealed class ShardsCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Prints them and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        if (line.Data!.Options.Count > 0)
            throw new UsageException("shards takes --db and --group only with pin or unpin");
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var status = await connection.AskAsync("KVSHARDS", "STATUS");
        if (line.Json)
            return ReplyOutput.Print(status, line, terminal);
        string[] header = ["group", "state", "slots", "keys", "memory", "leader", "nodes"];
        PrintTable([header, .. status.Field("groups").Items.Select(Row)]);
        if (status.Field("pins") is { Items.Count: > 0 } pins)
        {
            terminal.WriteLine("");
            PrintTable([["pin", "state", "group", "keys", "memory"], .. pins.Items.Select(PinRow)]);
        }
        foreach (var note in Notes(status))
            terminal.WriteLine(note);
        return ExitCode.Ok;
    }

    /// <summary>What a move is doing.</summary>
    public static string Describe(Reply move)
    {
        var (from, to) = (move.Text("from"), move.Text("to"));
        var keys = $"{move.Number("keys")} of {move.Number("total-keys")} keys";
        return move.Text("phase") switch
        {
            "copying" => $"{from} -> {to}: copying, {keys}",
            "fenced" => $"{from} -> {to}: switching over",
            "committed" => $"{from} -> {to}: {from} deletes its copy, {keys}",
            var phase => $"{from} -> {to}: {phase}, {to} deletes its copy",
        };
    }

    private static string[] Row(Reply group)
    {
        var (slots, target) = (group.Number("slots"), group.Number("target-slots"));
        var limit = group.Number("memory-limit");
        return
        [
            group.Text("name"),
            group.Text("state"),
            slots == target ? $"{slots}" : $"{slots} -> {target}",
            $"{group.Number("keys")}",
            MemorySize.Human(group.Number("memory")) + (limit > 0 ? $" of {MemorySize.Human(limit)}" : ""),
            group.Text("leader") is { Length: > 0 } leader ? leader : "-",
            Names(group.Field("nodes"), usualState: "ready"),
        ];
    }

    private static string[] PinRow(Reply pin) =>
    [
        $"{PinRule.Read(pin)}",
        pin.Text("state"),
        pin.Text("group") is { Length: > 0 } group ? group : "-",
        $"{pin.Number("keys")}",
        MemorySize.Human(pin.Number("bytes")),
    ];

    private static string Names(Reply nodes, string usualState) => string.Join(", ", nodes.Items.Select(
        node => node.Text("name")
            + (node.Text("zone") is { Length: > 0 } zone ? $"@{zone}" : "")
            + (node.Text("state") == usualState ? "" : $" ({node.Text("state")})")));

    private static IEnumerable<string> Notes(Reply status)
    {
        var rebalance = status.Field("rebalance");
        // A spare is loading for as long as it waits.
        if (status.Field("spares").Items.Count > 0)
            yield return $"spares: {Names(status.Field("spares"), usualState: "loading")}";
        if (rebalance.Number("running") != 0)
        {
            yield return $"rebalancing: {rebalance.Number("slots-left")} slots left"
                + (rebalance.Field("move") is { Kind: not ReplyKind.Null } move ? $"; {Describe(move)}" : "");
        }
        else if (status.Field("groups").Items.Any(static g => g.Text("state") == "ready" && g.Number("slots") == 0))
        {
            yield return "a group has no slots yet: run kv rebalance";
        }
        if (rebalance.Text("waiting-for") is { Length: > 0 } obstacle)
            yield return $"waiting: {obstacle}";
        if (rebalance.Text("error") is { Length: > 0 } error)
            yield return $"the last rebalance failed: {error}";
        if (status.Text("stranger") is { Length: > 0 } stranger)
            yield return $"{stranger} has the slot map of another cluster, and is ignored: check its seeds and folder";
    }

    private void PrintTable(string[][] rows)
    {
        foreach (var row in rows)
        {
            var cells = row.Select((cell, column) => cell.PadRight(rows.Max(other => other[column].Length)));
            terminal.WriteLine(string.Join("  ", cells).TrimEnd());
        }
    }
}
