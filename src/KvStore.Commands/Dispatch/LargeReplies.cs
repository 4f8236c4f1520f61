using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Dispatch;

/// <summary>Has a read run again when there is memory for its reply. Used on the store's turn.</summary>
internal sealed class LargeReplies(Replica replica)
{
    /// <summary>The heap may be full of something other than replies.</summary>
    private const long MaxWaitMs = 30_000;

    /// <summary>Replies that were sent count until they are collected, which an idle heap never is.</summary>
    private const long CollectionIntervalMs = 250;

    /// <summary>Fewer than the retries of a caller, which would blame a moving slot.</summary>
    private const int MaxHandBacks = 45;

    private long _collectAtMs;

    private long NowMs => replica.ElapsedMs;

    /// <summary>Prepares the suspension of the command that has thrown; false if it must fail.</summary>
    public bool TryDefer(Exception error, ReplyMemory memory, ref readonly CommandContext context)
    {
        var session = context.Session;
        if (error is not ReplyTooLongException { CanWait: true } lack || session.Waiting is not (null or Wait)
            || !context.Spec.Has(CommandFlags.ReadOnly) || context.Spec.Has(CommandFlags.Blocking)
            || session.Routes is { HasRead: true })
            return false;
        if (session.Remote is not { } remote)
        {
            var untilMs = (session.Waiting as Wait)?.UntilMs ?? (NowMs + MaxWaitMs);
            session.Waiting = new Wait(this, memory, lack.LackingBytes, untilMs);
            return NowMs < untilMs;
        }

        // A round cannot wait, so the caller sends the command again.
        var count = NowMs - session.Bounces.LastMs > 1_000 ? 1 : (session.Bounces.Count + 1) % MaxHandBacks;
        session.Bounces = new(count, NowMs);
        if (count > 0)
            remote.Stop(needsLeader: false);
        return count > 0;
    }

    private bool HasRoom(ReplyMemory memory, long bytes)
    {
        var mayCollect = NowMs >= _collectAtMs;
        if (mayCollect)
            _collectAtMs = NowMs + CollectionIntervalMs;
        return memory.HasRoom(bytes, canWait: true, mayCollect);
    }

    private sealed record Wait(LargeReplies Owner, ReplyMemory Memory, long Bytes, long UntilMs) : ISuspension
    {
        public bool IsOver => Owner.NowMs >= UntilMs || Owner.HasRoom(Memory, Bytes);

        public bool IsBlocked => false;
    }
}
