using KvStore.Commands.Execution;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Serving.Families.Transactions;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Connection;

/// <summary>
/// <c>SESSION</c> gives a token of all that this connection may have seen, its own writes included.
/// <c>SESSION token [milliseconds]</c>, on any node, answers when that node has as much, 0 for at once: from then on
/// the connection reads its writes, and nothing older than it has read before.
/// </summary>
internal static class SessionCommand
{
    private const long DefaultTimeoutMs = 5000;

    public static void Session(ref CommandContext context)
    {
        var quorum = context.Replica.Quorum;
        if (context.Count == 1)
        {
            context.Reply.Bulk(quorum.Session().ToString());
            return;
        }
        if (SessionToken.Parse(context[1]) is not { } token)
        {
            context.Reply.Error(Errors.InvalidToken);
            return;
        }
        var timeoutMs = DefaultTimeoutMs;
        if (context.Count > 2 && !context.TryTimeout(2, out timeoutMs))
            return;
        if (timeoutMs > 0 && !WaitCommand.MayAnswer(
            ref context, timeoutMs, () => quorum.StandingOf(token) != SessionStanding.Behind))
            return;
        switch (quorum.StandingOf(token, isLate: timeoutMs > 0))
        {
            case SessionStanding.Held:
                context.Reply.Ok();
                break;
            case SessionStanding.Lost:
                context.Reply.Error(
                    "SESSIONLOST some writes seen by this session were lost with the node that accepted them"u8);
                break;
            default:
                context.Reply.Error("TIMEOUT this node has not yet received all writes seen by this session"u8);
                break;
        }
    }
}
