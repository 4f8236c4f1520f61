using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>Runs <c>kv shards pin</c> and <c>unpin</c>, and waits until the keys have moved.</summary>
internal sealed class PinCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Runs the verb and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        var (data, verb) = (line.Data!, line.Data!.Words[0]);
        var (database, group) = (data.Number("--db"), data.Options["--group"].LastOrDefault());
        if (verb is not ("pin" or "unpin"))
            throw new UsageException($"shards does not take '{verb}'");
        if (data.Words.Count == 1 && database is null)
            throw new UsageException($"shards {verb} takes a PREFIX, or --db N for a whole database");
        if (verb == "unpin" && group is not null)
            throw new UsageException("shards unpin does not take --group");
        var rule = new PinRule(database ?? 0, Encoding.UTF8.GetBytes(data.Words.ElementAtOrDefault(1) ?? ""));
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var status = await ChangeAsync(connection, rule, verb, group);
        return line.Json ? ReplyOutput.Print(status, line, terminal) : ExitCode.Ok;
    }

    /// <summary>Pins or unpins, and returns the status once that is done.</summary>
    public async Task<Reply> ChangeAsync(NodeConnection connection, PinRule rule, string verb, string? group)
    {
        List<byte[]> command = [.. ((string[])["KVSHARDS", verb, $"{rule.Database}"]).Select(Encoding.UTF8.GetBytes)];
        command.Add(rule.Prefix);
        if (group is not null)
            command.Add(Encoding.UTF8.GetBytes(group));
        if (await connection.SendAsync(command) is { IsError: true } refusal)
            throw new RefusedException(refusal);
        var slots = (await connection.AskAsync("KVSHARDS", "STATUS")).Field("rebalance").Number("slots-left");
        var status = await new RebalanceWatch(connection, terminal).UntilEndAsync(slots);
        var pin = status.Field("pins").Items.FirstOrDefault(rule.IsOf);
        var isDone = verb == "unpin"
            ? pin is null
            : pin?.Text("state") == "pinned" && (group ?? pin.Text("group")) == pin.Text("group");
        if (!isDone)
        {
            var error = status.Field("rebalance").Text("error");
            throw new FailedException($"moving {rule} {(error.Length > 0 ? $"failed: {error}" : "was cancelled")}");
        }
        if (!line.Json)
            terminal.WriteLine(pin is null ? $"unpinned {rule}" : $"pinned {rule} to {pin.Text("group")}");
        return status;
    }
}
