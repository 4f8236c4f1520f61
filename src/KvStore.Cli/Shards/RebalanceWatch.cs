using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>Polls a running rebalance, and shows its progress and what it waits for.</summary>
internal sealed class RebalanceWatch(NodeConnection connection, Terminal terminal)
{
    private const int BarWidth = 20;
    private const string HowToReturn = "the rebalance goes on; kv rebalance shows it again, and --cancel stops it";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the status once the rebalance has ended.</summary>
    /// <param name="slots">The slots that were left to move at first.</param>
    public async Task<Reply> UntilEndAsync(long slots)
    {
        using var progress = new Progress(terminal);
        using var interrupt = terminal.OnInterrupt(() => terminal.WriteError($"\nkv: {HowToReturn}"));
        var (shownObstacle, share) = ("", 0.0);
        while (true)
        {
            var status = await AskAsync();
            var rebalance = status.Field("rebalance");
            // A group may be stopped only once its state says so, which can be a moment after the last move.
            if (rebalance.Number("running") == 0
                && status.Field("groups").Items.All(static group => group.Text("state") != "draining"))
                return status;
            var obstacle = rebalance.Text("waiting-for");
            if (obstacle.Length > 0 && obstacle != shownObstacle)
            {
                progress.Clear();
                terminal.WriteError($"waiting: {obstacle}");
            }
            shownObstacle = obstacle;
            // An aborted move is repeated, but a bar that goes back would look like a fault.
            share = Math.Max(share, ShareDone(rebalance, slots));
            var activity = obstacle.Length > 0 ? "waiting"
                : rebalance.Field("move") is { Kind: not ReplyKind.Null } move ? ShardsCommand.Describe(move)
                : "";
            progress.Show($"[{new string('#', (int)(share * BarWidth)),-BarWidth}] {(int)(share * 100),3}% {activity}");
            await terminal.Pause(PollInterval);
        }
    }

    private static double ShareDone(Reply rebalance, long slots)
    {
        double left = rebalance.Number("slots-left");
        if (rebalance.Field("move") is { Kind: not ReplyKind.Null } move && move.Text("phase") is "copying" or "fenced")
            left -= move.Number("slots") * Math.Min(1, move.Number("keys") / Math.Max(1.0, move.Number("total-keys")));
        return slots == 0 ? 1 : Math.Clamp(1 - (left / slots), 0, 1);
    }

    private async Task<Reply> AskAsync()
    {
        try
        {
            return await connection.AskAsync("KVSHARDS", "STATUS");
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; {HowToReturn}");
        }
    }
}
