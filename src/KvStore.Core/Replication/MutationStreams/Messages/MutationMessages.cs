namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Mutations <paramref name="First"/> … <paramref name="First"/> + <paramref name="Count"/> − 1 of an origin. Published
/// to all when they are accepted, and sent to one replica as a backfill. If it is lost, the gap shows in the numbers.
/// </summary>
/// <param name="Origin">The replica that accepted and numbered them.</param>
/// <param name="First">Number of the first, from 1.</param>
/// <param name="Count">How many; at least 1.</param>
/// <param name="Records">As many <see cref="EntryRecord"/>s; checked when it was decoded, never changed
/// afterwards.</param>
public sealed record Mutations(IncarnationId Origin, long First, int Count, ReadOnlyMemory<byte> Records) : PeerMessage
{
    /// <summary>Number of the last one.</summary>
    public long Last => First + Count - 1;

    /// <summary>True if the first one removes everything.</summary>
    public bool BeginsWithFlush => !Records.IsEmpty && EntryRecord.KindOf(Records.Span) == RecordKind.Flush;

    /// <summary>True if one of them patches a document, which then must be in an earlier message.</summary>
    public bool HasPatch
    {
        get
        {
            for (var rest = Records.Span; !rest.IsEmpty;)
            {
                if (EntryRecord.Skip(ref rest, out _) == RecordKind.Patch)
                    return true;
            }
            return false;
        }
    }

    /// <summary>The writes of other groups that the sender knew of. They are sent, but not logged.</summary>
    public VersionVector Dependencies { get; init; } = VersionVector.Empty;

    /// <summary>The replica that sends them, for mutations of the commit origin. It is not logged either.</summary>
    public IncarnationId Sender { get; init; }
}

/// <summary>
/// "I hold everything of <paramref name="Origin"/> up to <paramref name="Applied"/>." Sent to that origin. Cumulative,
/// so that one that is lost is made good by the next.
/// </summary>
public sealed record Acknowledge(IncarnationId Replica, IncarnationId Origin, long Applied) : PeerMessage;

/// <summary>
/// Asks for an acknowledgement at once, because a client waits for it. If it is lost, the next acknowledgement or
/// status comes a little later.
/// </summary>
/// <param name="Replica">The replica that asks.</param>
/// <param name="Origin">Whose mutations: its own, or those of the leader to which it forwarded writes.</param>
/// <param name="Number">
/// For a leader's mutations, the number to acknowledge once it is applied. For its own, 0 if WAIT asks.
/// </param>
public sealed record AcknowledgeRequest(IncarnationId Replica, IncarnationId Origin, long Number) : PeerMessage;

/// <summary>
/// "Send me the mutations of <paramref name="Origin"/> from <paramref name="From"/> on." Repeated if nothing comes.
/// </summary>
public sealed record BackfillRequest(IncarnationId Replica, IncarnationId Origin, long From) : PeerMessage;

/// <summary>
/// Ends the answer to a <see cref="BackfillRequest"/>. Without it, or one that was lost, the asker asks again.
/// </summary>
/// <param name="Replica">Who answers.</param>
/// <param name="Origin">As in the request.</param>
/// <param name="From">As in the request.</param>
/// <param name="Sent">How many mutations were sent; 0 when the backlog does not reach back that far.</param>
/// <param name="Applied">What the sender's keyspace holds of that origin: whether a transfer from it would
/// help.</param>
public sealed record BackfillEnd(IncarnationId Replica, IncarnationId Origin, long From, long Sent, long Applied)
    : PeerMessage;
