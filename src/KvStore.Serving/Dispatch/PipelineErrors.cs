using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// Keeps clients from repeating a pipeline that has run in part. On a standalone Redis, LOADING refuses all of a
/// pipeline, and CLUSTERDOWN and TRYAGAIN do not occur. So go-redis sends the whole pipeline again if its first reply
/// has one of these codes, and redis-py if any reply is LOADING. Where that could apply a command twice, the error gets
/// <see cref="Errors.UnavailablePrefix"/>, which neither of them knows.
/// </summary>
internal static class PipelineErrors
{
    /// <summary>
    /// A client's first packet, TLS record or buffer holds more than this. So it cannot end exactly after a shorter
    /// request, and hide that others follow.
    /// </summary>
    private const int MaxLoneRequestBytes = 1024;

    /// <summary>The type, length and line ends of a short argument.</summary>
    private const int FramingBytes = 9;

    /// <summary>The error to send for the refusal of the batch's current command.</summary>
    public static string Guard(string error, CommandBatch batch, ref readonly CommandContext context)
    {
        // A refusal discards a transaction as a whole.
        if (context.Session is not { Transaction: null, Remote: null })
            return error;
        // Cluster clients repeat only the refused commands.
        if (context.Reply.Format == ReplyFormat.Text || context.IsClusterClient)
            return error;
        return IsUnsafe(error, batch, in context) ? Errors.UnavailablePrefix + error : error;
    }

    /// <summary>
    /// The error of a node without a majority. It also closes the connection, since most clients look for another node
    /// only then. They also send their whole pipeline again, so one that may have written stays connected.
    /// </summary>
    public static string SendAway(string error, CommandBatch batch, ref readonly CommandContext context)
    {
        // A person reads it, and may go on at level one.
        if (context.Reply.Format == ReplyFormat.Text)
            return error;
        if (batch.IsContinuation || context.Session.Routes is { HasReplies: true } || HasRunWrite(batch))
            return Errors.UnavailablePrefix + error;
        context.Session.Closing = true;
        return error;
    }

    /// <summary>Replaces the error of a repeated write, which would deny that its first run had an effect.</summary>
    public static void KeepDoubt(CommandBatch batch)
    {
        // Such a write answers OK or a number, also in the text protocol.
        if (batch.Output.Written[^batch.Reply.WrittenBytes..] is not [(byte)'-' or (byte)'E', ..])
            return;
        batch.Reply.Rollback();
        batch.Reply.Error(Errors.LeaderLost);
        batch.Reply.ForgetError();
    }

    // Before the current command. The writes of a transaction run with its EXEC.
    private static bool HasRunWrite(CommandBatch batch)
    {
        var isQueued = false;
        for (var at = 0; at < batch.Next - 1; at++)
        {
            if (batch[at].Command is not CommandSpec spec)
                continue;
            if (spec.Role == TransactionRole.Executes || (spec.MayWrite && !isQueued))
                return true;
            isQueued = spec.Role == TransactionRole.Begins || (isQueued && spec.Role == TransactionRole.Queued);
        }
        return false;
    }

    private static bool IsUnsafe(string error, CommandBatch batch, ref readonly CommandContext context)
    {
        if (error is not (Errors.Loading or Errors.AwaitsNodes or Errors.LoadStopped or Errors.Stopping))
            return Errors.IsOfGroups(error) && MayBeFollowed(batch, in context);
        // Other clients need LOADING to fail over. The dispatcher refuses the rest of the batch, but for commands that
        // it has already sent to other nodes.
        if (batch is { Next: 1, IsContinuation: false })
            return context.Session.Routes is { HasReplies: true };
        return context.Session.LibraryName.StartsWith("redis-py", StringComparison.Ordinal);
    }

    // Not only the batch's first command: a proxy may have joined several pipelines.
    private static bool MayBeFollowed(CommandBatch batch, ref readonly CommandContext context)
    {
        if (batch.Next < batch.Count || batch.HasMoreInput)
            return true;
        var sizeBytes = 0L;
        for (var i = 0; i < context.Count; i++)
            sizeBytes += FramingBytes + context[i].Length;
        return sizeBytes > MaxLoneRequestBytes;
    }
}
