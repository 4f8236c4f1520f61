using KvStore.Commands.Values;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Helpers for the method of a blocking command.</summary>
internal static class BlockingCommand
{
    /// <summary>Reads a timeout in seconds, as BLPOP takes it, or replies with an error and returns false.</summary>
    public static bool TryReadSeconds(ref CommandContext context, int index, out long timeoutMs)
    {
        if (AsciiInteger.TryParse(context[index], out var whole) && whole is >= 0 and <= int.MaxValue)
        {
            timeoutMs = whole * 1000;
            return true;
        }
        timeoutMs = 0;
        if (!ExtendedFloat.TryParse(context[index], out var seconds))
            context.Reply.Error("ERR timeout is not a float or out of range"u8);
        else if (!seconds.TryCeiling(1000, out timeoutMs) || timeoutMs < 0)
            context.Reply.Error(context[index][0] == '-' ? "ERR timeout is negative" : "ERR timeout is out of range");
        else
            return true;
        return false;
    }

    /// <summary>
    /// Call it when there is nothing to take. If it returns true, write no reply: the method
    /// runs again when one of the keys is written and has this type, and the client gets a null array when the time is
    /// up. A write that waits for a stream also runs when that is deleted. If it returns false, as in a transaction
    /// or script, reply at once.
    /// </summary>
    /// <param name="context">The command.</param>
    /// <param name="type">The type that it waits for.</param>
    /// <param name="keys">The arguments that it waits on.</param>
    /// <param name="timeoutMs">0 for no limit.</param>
    /// <param name="retry">The arguments of later runs, with the name, if they differ: XREAD resolves <c>$</c>.</param>
    public static bool TryWait(
        ref CommandContext context, KeyType type, KeyPositions keys, long timeoutMs, byte[][]? retry = null)
    {
        if (context.IsNested || context.IsRepeated)
            return context.IsRepeated;
        context.Waiter = context.Host.MakeWaiter(in context, type, keys, timeoutMs, retry);
        return true;
    }
}
