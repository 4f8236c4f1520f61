using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;

namespace KvStore.Cli.Verbs;

/// <summary>
/// Runs <c>kv cluster</c>: asks one node with KVCLUSTER, and prints what pbm prints for the same verbs.
/// </summary>
internal sealed class ClusterCommand(CommandLine line, Terminal terminal)
{
    /// <summary>
    /// How often tail asks. A person does not see the difference to at once, and a node does not feel it.
    /// </summary>
    private static readonly TimeSpan TailInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How often tail looks whether a node that is gone is back.</summary>
    private static readonly TimeSpan ReturnInterval = TimeSpan.FromSeconds(1);

    /// <summary>How many events that have been already tail begins with, as the shell's tail does.</summary>
    private const int TailBegins = 10;

    private readonly ClusterArguments _arguments = line.Cluster!;

    // The last event that tail has printed. A node that was started again counts from 1, so that the time counts then.
    private (long Number, long AtMs) _seen;

    /// <summary>Runs the verb and returns the exit code; tail runs until the process ends.</summary>
    public async Task<int> RunAsync()
    {
        if (_arguments.Verb == "tail")
            return await TailAsync();
        if (_arguments.Verb == "leader")
            return await new LeaderCommand(line, terminal).RunAsync();
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        string[] words = _arguments.Address is null ? [_arguments.Verb] : [_arguments.Verb, _arguments.Address];
        var reply = await connection.SendAsync(Command(words));
        if (!reply.IsError && !line.Json && _arguments.Verb is "show" or "status")
        {
            PrintLines(_arguments.Verb == "show" ? Show(reply) : Status(reply));
            if (_arguments.Verb == "show" && terminal.IsInteractive)
                PrintProtocols(reply);
            return ExitCode.Ok;
        }
        return ReplyOutput.Print(reply, line, terminal);
    }

    private static byte[][] Command(params string[] words) =>
        ["KVCLUSTER"u8.ToArray(), .. words.Select(Encoding.UTF8.GetBytes)];

    // A node that can't be reached at the beginning is a mistake; later it is what tail is there to show.
    private async Task<int> TailAsync()
    {
        var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var isNew = true;
        while (true)
        {
            try
            {
                using (connection)
                    return await FollowAsync(connection, isNew);
            }
            catch (NoConnectionException)
            {
                terminal.WriteError($"kv: lost the connection to {line.Endpoint}; waiting for it");
            }
            connection = await ReturnAsync();
            terminal.WriteError($"kv: connected to {connection.Address} again");
            isNew = false;
        }
    }

    private async Task<NodeConnection> ReturnAsync()
    {
        while (true)
        {
            await terminal.Pause(ReturnInterval);
            try
            {
                return await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
            }
            catch (NoConnectionException)
            {
                // Not yet.
            }
        }
    }

    // Returns when the node refuses.
    private async Task<int> FollowAsync(NodeConnection connection, bool isNew)
    {
        var reply = await EventsAsync(connection, since: 0);
        if (!reply.IsError)
        {
            var events = reply.Field("events").Items;
            Print(isNew ? events.TakeLast(TailBegins) : events.Where(change => change.Number("at-ms") > _seen.AtMs));
        }
        while (!reply.IsError)
        {
            _seen.Number = reply.Number("last");
            await terminal.Pause(TailInterval);
            reply = await EventsAsync(connection, _seen.Number);
            if (reply.IsError)
                break;
            var events = reply.Field("events").Items;
            var missed = events.Count > 0 ? Number(events[0]) - _seen.Number - 1 : 0;
            if (missed > 0)
                terminal.WriteError($"kv: {missed} events were missed: the node keeps only the most recent ones");
            Print(events);
        }
        return ReplyOutput.Print(reply, line, terminal);
    }

    private static Task<Reply> EventsAsync(NodeConnection connection, long since) =>
        connection.SendAsync(Command("events", since.ToString(CultureInfo.InvariantCulture)));

    private void Print(IEnumerable<Reply> events)
    {
        foreach (var change in events)
        {
            Print(change);
            _seen.AtMs = change.Number("at-ms");
        }
    }

    private void Print(Reply change)
    {
        if (line.Json)
        {
            ReplyOutput.Print(change, line, terminal);
            return;
        }
        var at = DateTimeOffset.FromUnixTimeMilliseconds(change.Number("at-ms"));
        PrintLines([$"{at:yyyy-MM-ddTHH:mm:ss.fffZ} | {change.Text("event")} | {change.Text("address")}"]);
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
        // Earlier builds have no command leader.
        if (reply.Find("command-leader")?.ToString() is not { } name)
            yield break;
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
    private void PrintProtocols(Reply reply)
    {
        var versions = reply.Field("members").Items
            .Where(static m => m.Find("protocol-active") is not null && m.Number("protocol-active") > 0)
            .GroupBy(Protocol, static m => m.Text("name"), StringComparer.Ordinal)
            .Select(static nodes => $"{nodes.Key} ({string.Join(", ", nodes)})");
        if (string.Join("; ", versions) is { Length: > 0 } summary)
            terminal.WriteError(summary);
    }

    private static string Protocol(Reply member)
    {
        var (active, newest) = (member.Number("protocol-active"), member.Number("protocol-newest"));
        return newest > active ? $"protocol {active}, can use {newest}" : $"protocol {active}";
    }

    private static long Number(Reply change) => change.Number("number");

    private void PrintLines(IEnumerable<string> lines)
    {
        var text = new ArrayBufferWriter<byte>();
        foreach (var one in lines)
            text.Write(Encoding.UTF8.GetBytes(one + "\n"));
        terminal.WriteOutput(text.WrittenSpan);
    }
}
