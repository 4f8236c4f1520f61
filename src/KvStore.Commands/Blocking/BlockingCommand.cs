using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.Commands.Blocking;

/// <summary>What the method of a blocking command calls.</summary>
internal static class BlockingCommand
{
    /// <summary>Reads a timeout in seconds, as BLPOP takes it, or replies with Redis's error and returns false.</summary>
    public static bool TryReadSeconds(ref CommandContext context, int index, out long timeoutMs)
    {
        timeoutMs = 0;
        if (!double.TryParse(context[index], NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds))
            context.Reply.Error("ERR timeout is not a float or out of range"u8);
        else if (seconds < 0)
            context.Reply.Error("ERR timeout is negative"u8);
        else
        {
            timeoutMs = (long)Math.Ceiling(seconds * 1000);
            return true;
        }
        return false;
    }

    /// <summary>
    /// Call it when there is nothing to take and nothing was written. If it returns true, write no reply: the method
    /// runs again when one of the keys is written and has this type, or is deleted if it is a stream, and the client
    /// gets a null array when the time is up. If it returns false, as in a transaction or script, reply at once.
    /// </summary>
    /// <param name="context">The command.</param>
    /// <param name="type">The type that it waits for.</param>
    /// <param name="keys">The arguments that it waits on.</param>
    /// <param name="timeoutMs">0 for no limit.</param>
    /// <param name="retry">The arguments of later runs, with the name, if they differ: XREAD resolves <c>$</c>.</param>
    public static bool TryWait(
        ref CommandContext context, KeyType type, KeyPositions keys, long timeoutMs, byte[][]? retry = null) => false;
}
