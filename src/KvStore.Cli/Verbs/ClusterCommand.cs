using System.Buffers;
using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Verbs;

/// <summary>
/// Runs <c>kv cluster</c>: asks one node with KVCLUSTER, and prints what pbm prints for the same verbs.
/// </summary>
internal sealed class ClusterCommand(CommandLine line, Terminal terminal)
{
    private readonly ClusterArguments _arguments = line.Cluster!;

    /// <summary>Runs the verb and returns the exit code; tail runs until the process ends.</summary>
    public async Task<int> RunAsync()
    {
        if (_arguments.Verb == "tail")
            return await new EventTail(line, terminal, ["KVCLUSTER", "events"], Change).RunAsync();
        if (_arguments.Verb == "leader")
            return await new LeaderCommand(line, terminal).RunAsync();
        if (_arguments.Verb == "remove")
            return await new RemoveCommand(line, terminal).RunAsync();
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        string[] words = _arguments.Address is null ? [_arguments.Verb] : [_arguments.Verb, _arguments.Address];
        var reply = await connection.SendAsync(Command(_arguments.IsForced ? [.. words, "FORCE"] : words));
        if (_arguments.Verb == "down-unreachable")
            OlderNode.Check(reply, line);
        if (!reply.IsError && !line.Json && _arguments.Verb is "show" or "status")
        {
            PrintLines(_arguments.Verb == "show" ? Show(reply) : Status(reply));
            if (_arguments.Verb == "show" && terminal.IsInteractive)
            {
                PrintSummary(reply, Protocol);
                PrintSummary(reply, Health);
            }
            return ExitCode.Ok;
        }
        return ReplyOutput.Print(reply, line, terminal);
    }

    private static byte[][] Command(params string[] words) =>
        ["KVCLUSTER"u8.ToArray(), .. words.Select(Encoding.UTF8.GetBytes)];

    private static string Change(Reply change)
    {
        var at = DateTimeOffset.FromUnixTimeMilliseconds(change.Number("at-ms"));
        return $"{at:yyyy-MM-ddTHH:mm:ss.fffZ} | {change.Text("event")} | {change.Text("address")}";
    }

    private static IEnumerable<string> Show(Reply reply)
    {
        var members = reply.Field("members").Items;
        return [.. members.Select(Member), $"Count: {members.Count} {(members.Count == 1 ? "node" : "nodes")}"];
    }

    private static IEnumerable<string> Status(Reply reply)
    {
        yield return Member(reply);
        yield return $"leader: {reply.Text("leader")}";
        yield return $"members: {reply.Text("members")}";
        yield return $"unreachable: {reply.Text("unreachable")}";
        var name = reply.Text("command-leader");
        yield return $"command leader: {(name.Length > 0 ? name : "-")} ('leader' above only manages the membership)";
    }

    private static string Member(Reply member)
    {
        var version = member.Text("app-version");
        var name = member.Text("name");
        var roles = string.Join(',', member.Field("roles").Items);
        var reachability = member.Number("reachable") != 0 ? "reachable" : "unreachable";
        return $"{(name.Length > 0 ? name : "-")} | {member.Text("address")} | [{roles}] | {member.Text("status")}"
            + $" | {reachability}{(version.Length > 0 ? $" | {version}" : "")}";
    }

    // Apart from the output, because scripts rely on its columns, and on the count being its last line.
    private void PrintSummary(Reply reply, Func<Reply, string?> describe)
    {
        var parts = reply.Field("members").Items
            .GroupBy(describe, static m => m.Text("name"), StringComparer.Ordinal)
            .Where(static nodes => nodes.Key is not null)
            .Select(static nodes => $"{nodes.Key} ({string.Join(", ", nodes)})");
        if (string.Join("; ", parts) is { Length: > 0 } summary)
            terminal.WriteError(summary);
    }

    private static string? Health(Reply member) =>
        member.Text("name").Length == 0 ? null
        : member.Text("health-cause") is { Length: > 0 } cause ? $"{member.Text("health")}: {cause}"
        : member.Text("health");

    private static string? Protocol(Reply member)
    {
        if (member.Number("protocol-active") <= 0)
            return null;
        var (active, newest) = (member.Number("protocol-active"), member.Number("protocol-newest"));
        return newest > active ? $"protocol {active}, can use {newest}" : $"protocol {active}";
    }

    private void PrintLines(IEnumerable<string> lines)
    {
        var text = new ArrayBufferWriter<byte>();
        foreach (var one in lines)
            text.Write(Encoding.UTF8.GetBytes(one + "\n"));
        terminal.WriteOutput(text.WrittenSpan);
    }
}
