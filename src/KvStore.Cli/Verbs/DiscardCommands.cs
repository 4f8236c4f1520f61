using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Runs the verbs that make nodes discard their data, after the operator has confirmed it.</summary>
internal sealed class DiscardCommands(CommandLine line, Terminal terminal)
{
    private bool IsConfirmed => line.Cluster?.IsConfirmed ?? line.Data!.Flags.Contains("--yes");

    /// <summary><c>kv forget</c>: removes a dead replica for good. Returns the exit code.</summary>
    public async Task<int> ForgetAsync()
    {
        var name = line.Data!.Words[0];
        RequireConfirmable($"forget {name}");
        using var connection = await new GroupRunner(line, terminal)
            .ConnectToGroupOfReplicaAsync(name, static replica => replica.Text("state") == "away");
        var replicas = (await connection.AskAsync("KVDATA", "REPLICAS")).Items;
        // A node that lost its folder is registered twice: as what it was, which is the one that can be forgotten, and
        // live.
        var replica =
            replicas.Where(r => r.Text("name") == name).OrderBy(static r => r.Text("state") == "live").FirstOrDefault()
            ?? throw new FailedException($"there is no replica '{name}'; kv replicas lists them");
        var warning = $"""
            {name} is {ReplicasCommand.Since(replica)}.
            If you forget it, the cluster stops keeping tombstones for it, and writes that only it has leave the
            database. If it comes back, it sets its data aside in a backup and reloads from a peer.
            """;
        return await ConfirmAsync(warning, name, "to forget it")
            ? ReplyOutput.Print(await connection.AskAsync("KVDATA", "FORGET", name), line, terminal)
            : ExitCode.ErrorReply;
    }

    /// <summary><c>kv keep</c>: of two databases in one cluster, keeps this node's. Returns the exit code.</summary>
    public async Task<int> KeepAsync()
    {
        RequireConfirmable("keep");
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var warning = $"""
            The database of the node at {line.Endpoint} stays. The nodes of the other database set their keys aside
            in a backup in their data folders, and load this one. With kv.durability = off those keys are lost.
            Data folders that were replaced are forgotten, with any commits that only they had.
            If that node asks about a damaged folder, it instead gives up the records that no node can read.
            If it has only a part of an interrupted load, it serves that part, without the other keys.
            """;
        return await ConfirmAsync(warning, "keep", "to continue")
            ? ReplyOutput.Print(await connection.AskAsync("KVDATA", "KEEP"), line, terminal)
            : ExitCode.ErrorReply;
    }

    /// <summary>Throws if there is neither <c>--yes</c> nor a terminal to ask at.</summary>
    public void RequireConfirmable(string verb)
    {
        if (terminal.Prompt is null && !IsConfirmed)
            throw new UsageException($"{verb} needs --yes when not run from a terminal");
    }

    /// <summary>Has the operator type a word, unless <c>--yes</c> was given.</summary>
    public async Task<bool> ConfirmAsync(string warning, string word, string purpose)
    {
        if (IsConfirmed)
            return true;
        terminal.WriteLine(warning);
        var typed = await terminal.Prompt!(null).ReadAsync($"type {word} {purpose}: ");
        if (typed is not null && typed.AsSpan().SequenceEqual(Encoding.UTF8.GetBytes(word)))
            return true;
        terminal.WriteError("kv: nothing was done");
        return false;
    }
}
