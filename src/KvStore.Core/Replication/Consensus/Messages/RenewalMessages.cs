namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Asks the sender of an undecided entry for values that the entry renews, and that have expired here. If it or its
/// reply is lost, it is repeated.
/// </summary>
/// <param name="Replica">The replica that asks.</param>
/// <param name="Id">Identifies the request within that process; 0 asks for a document, and is not repeated.</param>
/// <param name="Number">The number of the entry's first mutation.</param>
/// <param name="Names">The storage keys of the values.</param>
public sealed record ValuesRequest(
    IncarnationId Replica, long Id, long Number, IReadOnlyList<ReadOnlyMemory<byte>> Names) : PeerMessage
{
    /// <summary>The id that asks for a cold value which the sender can't read.</summary>
    public const long ForDamaged = long.MaxValue;
}

/// <summary>Answers a <see cref="ValuesRequest"/>, as long as its entry is undecided at the sender.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Id">As in the request.</param>
/// <param name="Answered">How many of the names it answers, from the first on. Some may have no value.</param>
/// <param name="Count">The number of records.</param>
/// <param name="Records">The values.</param>
public sealed record ValuesReply(
    IncarnationId Replica, long Id, long Answered, int Count, ReadOnlyMemory<byte> Records) : PeerMessage;
