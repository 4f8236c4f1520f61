using System.Globalization;
using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Commands.Views.Settings;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>
/// Runs <c>kv rebalance</c>: shows a plan, asks, starts it and watches it; or watches the one that is running. The
/// cluster does the work, so ending <c>kv</c> stops nothing.
/// </summary>
internal sealed class RebalanceCommand(CommandLine line, Terminal terminal)
{
    /// <summary>A plan depends on the size of the pins, so writes can outdate it before it starts.</summary>
    private const int MaxPlans = 3;

    private readonly string[] _drained = [.. line.Data!.Options["--drain"]];
    private readonly string[] _undrained = [.. line.Data.Options["--undrain"]];
    private readonly string? _throttle = line.Data.Options["--throttle"].LastOrDefault();

    private string[] DrainWords =>
    [
        .. _undrained.SelectMany(static group => (string[])["UNDRAIN", group]),
        .. _drained.Length > 0 ? _drained.Prepend("DRAIN") : [],
    ];

    /// <summary>Runs the verb and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        var cancels = line.Data!.Flags.Contains("--cancel");
        if (cancels && line.Data.Options.Count > 0)
            throw new UsageException("rebalance --cancel takes neither --drain, --undrain nor --throttle");
        if (_throttle is not null && !int.TryParse(_throttle, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            throw new UsageException($"--throttle takes entries per second, or 0 for no limit, not '{_throttle}'");
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        if (cancels)
            return await CancelAsync(connection);
        var watch = new RebalanceWatch(connection, terminal);
        var status = await connection.AskAsync("KVSHARDS", "STATUS");
        if (status.Field("rebalance").Number("slots-left") > 0)
            return await AttachAsync(connection, watch, status);
        // Only the cleanup of an earlier rebalance is left, which may have been cancelled.
        var isCleaningUp = status.Field("rebalance").Number("running") != 0;
        if (isCleaningUp)
            status = await watch.UntilEndAsync(0);
        var proposal = new PinProposal(line, terminal);
        if (line.Data.Flags.Contains("--pin"))
            status = await proposal.AcceptAsync(connection) ?? status;
        var pinned = await PinnedKeys.CountAsync(connection, terminal, status);
        var plan = await connection.AskAsync(["KVSHARDS", "PLAN", .. DrainWords]);
        if (plan.Number("changes") == 0)
            return Finish(status, isCleaningUp ? Done(status) : NothingToDo(plan));
        await proposal.WarnAsync(connection);
        if (pinned.WarningFor(plan) is { } warning)
            terminal.WriteError(warning);
        if (await StartAsync(connection, plan) is not { } started)
            return ExitCode.ErrorReply;
        var slots = started.Field("moves").Items.Sum(static move => move.Number("slots"));
        return Conclude(started, await watch.UntilEndAsync(slots));
    }

    private static IEnumerable<string> Describe(Reply plan)
    {
        foreach (var move in plan.Field("moves").Items)
        {
            yield return $"{move.Text("from")} -> {move.Text("to")}: {move.Number("slots")} slots, "
                + (move.Number("pins") is > 0 and var pins ? $"{pins} pins, " : "")
                + $"about {move.Number("keys")} keys, {MemorySize.Human(move.Number("bytes"))}";
        }
        yield return $"slots afterwards: {Shares(plan, "target-slots")}";
    }

    private static string Shares(Reply reply, string field) =>
        string.Join(", ", reply.Field("groups").Items.Select(group => $"{group.Text("name")} {group.Number(field)}"));

    private static string NothingToDo(Reply plan)
    {
        var drained = plan.Field("groups").Items.Where(static group => group.Number("draining") != 0)
            .Select(static group => group.Text("name")).ToList();
        return drained.Count == 0
            ? "nothing to do: the slots are spread evenly"
            : $"nothing to do: a drained group gets no slots; slots: {Shares(plan, "slots")}\n"
                + $"to use {string.Join(", ", drained)} again: kv rebalance "
                + $"--undrain {string.Join(" --undrain ", drained)}";
    }

    private static string Done(Reply status) => $"done; slots: {Shares(status, "slots")}";

    private static Reply? Group(Reply reply, string name) =>
        reply.Field("groups").Items.FirstOrDefault(group => group.Text("name") == name);

    private async Task<int> CancelAsync(NodeConnection connection)
    {
        var reply = await connection.AskAsync("KVSHARDS", "CANCEL");
        if (line.Json)
            return ReplyOutput.Print(reply, line, terminal);
        terminal.WriteLine("cancelled; slots that have moved stay with their new group");
        return ExitCode.Ok;
    }

    private async Task<int> AttachAsync(NodeConnection connection, RebalanceWatch watch, Reply status)
    {
        if (Array.Find(_drained, name => Group(status, name)?.Number("target-slots") != 0) is { } kept)
            throw new FailedException($"the running rebalance does not drain {kept}; wait for it, or use --cancel");
        if (Array.Find(_undrained, name => Group(status, name)?.Number("target-slots") is null or 0) is { } empty)
            throw new FailedException($"the running rebalance gives {empty} no slots; wait for it, or use --cancel");
        if (_throttle is not null)
            await connection.AskAsync("KVSHARDS", "THROTTLE", _throttle);
        if (!line.Json)
            terminal.WriteLine($"a rebalance is running; slots afterwards: {Shares(status, "target-slots")}");
        return Conclude(status, await watch.UntilEndAsync(status.Field("rebalance").Number("slots-left")));
    }

    // Returns the plan that has started; null if the user declines.
    private async Task<Reply?> StartAsync(NodeConnection connection, Reply plan)
    {
        string[] discard = line.Data!.Flags.Contains("--discard-strays") ? ["DISCARDSTRAYS"] : [];
        for (var shown = 1; await ConfirmAsync(plan); shown++)
        {
            var id = plan.Text("id");
            string[] start = ["KVSHARDS", "START", "PLAN", id, "THROTTLE", _throttle ?? "0", .. discard, .. DrainWords];
            if (await connection.SendAsync(start) is not { IsError: true } refusal)
                return plan;
            plan = await connection.SendAsync(["KVSHARDS", "PLAN", .. DrainWords]);
            if (shown == MaxPlans || plan.IsError || plan.Text("id") == id || plan.Number("changes") == 0)
                throw new RefusedException(refusal);
            terminal.WriteError("the cluster has changed since that plan was made; this is the new plan:");
        }
        return null;
    }

    private async Task<bool> ConfirmAsync(Reply plan)
    {
        var isConfirmed = line.Data!.Flags.Contains("--yes");
        if (!line.Json || (!isConfirmed && terminal.IsInteractive))
            terminal.WriteLine(string.Join('\n', Describe(plan)));
        else if (!isConfirmed)
            ReplyOutput.Print(plan, line, terminal);
        if (isConfirmed)
            return true;
        if (terminal.Prompt is null)
            throw new UsageException("nothing was started: rebalance needs --yes when not run from a terminal");
        var typed = await terminal.Prompt(null).ReadAsync("start? [y/N] ");
        if (Encoding.UTF8.GetString(typed ?? []).Trim().ToLowerInvariant() is "y" or "yes")
            return true;
        terminal.WriteError("kv: nothing was done");
        return false;
    }

    private int Conclude(Reply targets, Reply status)
    {
        var isReached = targets.Field("groups").Items.All(
            group => group.Number("target-slots") == (Group(status, group.Text("name"))?.Number("slots") ?? 0));
        if (isReached)
            return Finish(status, Done(status));
        if (line.Json)
            ReplyOutput.Print(status, line, terminal);
        var error = status.Field("rebalance").Text("error");
        var outcome = error.Length > 0 ? $"failed: {error}" : "was cancelled";
        throw new FailedException($"the rebalance {outcome}; slots: {Shares(status, "slots")}");
    }

    private int Finish(Reply status, string summary)
    {
        if (line.Json)
            return ReplyOutput.Print(status, line, terminal);
        terminal.WriteLine(summary);
        foreach (var group in status.Field("groups").Items.Where(static group => group.Text("state") == "drained"))
        {
            if (group.Field("nodes").Items.Select(static node => node.Text("name")).ToList() is [_, ..] nodes)
                terminal.WriteLine($"{group.Text("name")} is drained: {string.Join(", ", nodes)} can be stopped");
        }
        return ExitCode.Ok;
    }
}
