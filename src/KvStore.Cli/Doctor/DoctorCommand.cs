using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Commands.Views.Health;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Doctor;

/// <summary>Runs <c>kv doctor</c>: asks every member for its concerns, through one gateway.</summary>
internal sealed class DoctorCommand(CommandLine line, Terminal terminal)
{
    private static readonly string[] Info = ["INFO", "default", "doctor"];

    private readonly long _started = terminal.Time.GetTimestamp();
    private readonly List<NodeReport> _reports = [];
    private readonly List<Concern> _failures = [];

    private long ElapsedMs => (long)terminal.Time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>Prints the findings, and returns 1 if any is a problem.</summary>
    public async Task<int> RunAsync()
    {
        foreach (var name in await AskGatewayAsync())
            await AskMemberAsync(name);
        var diagnosis = new Diagnosis(_reports, _failures);
        terminal.WriteLine(line.Json ? diagnosis.Json() : string.Join('\n', diagnosis.Lines()));
        return diagnosis.Problems == 0 ? ExitCode.Ok : ExitCode.ErrorReply;
    }

    /// <summary>Takes the gateway's own report, and returns the other members that can be asked.</summary>
    private async Task<List<string>> AskGatewayAsync()
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var own = await ReportAsync(connection, Info);
        if (own.Info["kvstore_version"] is null)
            throw new FailedException($"{line.Endpoint} is not a KvStore node");
        _reports.Add(own);
        var cluster = await connection.AskAsync("KVCLUSTER", "SHOW");
        var members = cluster.Field("members").Items;
        var names = new List<string>();
        foreach (var member in members.Where(m => m.Text("address") != cluster.Text("self")))
        {
            var (name, address) = (member.Text("name"), member.Text("address"));
            if (name.Length == 0)
                Fail(address.Split('@')[^1], "its name is not known yet");
            else if (member.Number("reachable") == 0)
                Fail(name, "it is unreachable");
            else if (members.Where(m => m.Text("name") == name).Skip(1).Any())
                _failures.Add(new("settings", $"several members are named {name}", "give each its own kv.node.name"));
            else
                names.Add(name);
        }
        return names;
    }

    // On a connection of its own, because a reply that never comes would hold back the later ones.
    private async Task AskMemberAsync(string name)
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        try
        {
            _reports.Add(await ReportAsync(connection, ["KVCLUSTER", "ON", name, .. Info]));
        }
        catch (RefusedException error) when (error.Message.StartsWith("LOADING", StringComparison.Ordinal))
        {
            // A node that loads answers INFO, so this is the gateway's own refusal.
            _failures.Add(new("ready", $"{_reports[0].Name} is loading or a spare, and cannot ask the other nodes",
                "run kv doctor --at a node that serves"));
        }
        catch (Exception error) when (error is RefusedException or NoConnectionException
            && !error.Message.StartsWith("NOPERM", StringComparison.Ordinal))
        {
            Fail(name, error.Message);
        }
    }

    private async Task<NodeReport> ReportAsync(NodeConnection connection, string[] command)
    {
        var askedMs = ElapsedMs;
        var reply = await connection.AskAsync(command);
        return new(new(reply.ToString()), askedMs, ElapsedMs);
    }

    private void Fail(string node, string reason) => _failures.Add(new(
        Concern.AbsentNode, $"{node} was not checked: {reason}", "check its log and the network", Target: node));
}
