using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// The memory for a result that can be far larger than its request and its data, such as the rows of an empty range or
/// the inverse of a sparse bitmap. A command asks before it allocates, and before it writes.
/// </summary>
internal static class ResultRoom
{
    /// <summary>Checks the memory that a command takes within its turn, or replies with the error.</summary>
    public static bool HasRoomFor(this ref readonly CommandContext context, long bytes)
    {
        if (bytes <= context.Memory.ResultBytes)
            return true;
        context.ExceedLimit(Refusal(context.Memory.ResultBytes));
        return false;
    }

    /// <summary>The room for a read that keeps its memory across turns, as other connections do.</summary>
    public static long OfSlices(ref readonly CommandContext context)
    {
        var claim = context.Reply.Claim as ReplyClaim;
        if (!context.IsNested && claim is { WaitsAfterSlice: true })
            return context.Memory.ResultBytes;
        return Math.Max(context.Memory.ResultBytesBeside(claim?.Bytes ?? 0), ReplyBuffer.RetainedBytes);
    }

    public static string Refusal(long roomBytes) =>
        $"OOM the command needs more than the {roomBytes} bytes that this node has for one result; ask for less at once";
}
