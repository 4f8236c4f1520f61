using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>Whether the node has the memory for a large request or transaction.</content>
internal sealed partial class Admission
{
    private static long SizeOf(RequestArguments arguments)
    {
        var bytes = 0L;
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length;
        return bytes;
    }

    // The copies of a large request: for the node or round that runs it, and for the log.
    private string? RefusalByMemory(Place place, CommandSpec spec, ref readonly CommandContext context)
    {
        var bytes = SizeOf(context.Arguments);
        var isSent = place.Kind != VerdictKind.Run && context.Session.Continuation is null;
        var sentBytes = bytes + (spec.Role == TransactionRole.Executes ? context.Session.QueuedBytes : 0);
        return (isSent ? _writes.Account.RefusalOfForwarding(sentBytes) : null)
            ?? (place.IsInGroup && spec.NeedsRoom ? _writes.Account.RefusalOfArguments(bytes) : null);
    }

    private string? RefusalToQueue(long transactionBytes, bool isStoredHere)
    {
        if (isStoredHere && _writes.Account.RefusalOfArguments(transactionBytes) is { } refusal)
            return refusal;
        if (transactionBytes <= RequestLimits.LargeRequestBytes)
            return null;
        var roomBytes = _writes.Account.LongestRequestBytes;
        return transactionBytes > roomBytes ? RequestError.LacksMemory(roomBytes).Message : null;
    }
}
