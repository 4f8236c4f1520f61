using KvStore.Core.Versioning;
using static KvStore.Core.Replication.Consensus.TermPhase;

namespace KvStore.Core.Replication.Consensus;

/// <summary>The phases of a <see cref="Term"/>, in their order. The last two alternate.</summary>
/// <param name="Open">The round that waits for a majority; null in a phase without one.</param>
internal closed record TermPhase(Round? Open = null)
{
    /// <summary>The leader collects promises under the current registry, and catches up with their voters.</summary>
    public sealed record Preparing(Dictionary<ReplicaId, Promise> Promises) : TermPhase;

    /// <summary>It proposes the tail of the highest term among the promises. Skipped if they have no tail.</summary>
    public sealed record Reproposing(Round Round) : TermPhase(Round);

    /// <summary>It has applied every entry that an earlier term may have committed.</summary>
    public sealed record Prepared : TermPhase;

    /// <summary>It proposes an empty entry, after which no entry of an earlier term can be committed.</summary>
    public sealed record Establishing(Round Round) : TermPhase(Round);

    /// <summary>It may begin a round.</summary>
    public sealed record Idle : TermPhase;

    /// <summary>It proposes a round of commands, or a change of the registry.</summary>
    public sealed record Proposing(Round Round) : TermPhase(Round);
}

/// <summary>A leader's term, with the voters' answers. It lasts no longer than its epoch.</summary>
/// <param name="stamp">Orders it among all terms.</param>
/// <param name="epoch">The voters that were asked for it.</param>
internal sealed class Term(VersionStamp stamp, ulong epoch)
{
    public VersionStamp Stamp => stamp;

    public ulong Epoch => epoch;

    /// <summary>The claim for which it takes over the stream; 0 for a term that only commits entries.</summary>
    public long Claim { get; init; }

    public TermPhase Phase { get; private set; } = new Preparing([]);

    /// <summary>All that the majority had which has promised it. The leader has that too.</summary>
    public VersionVector Reached { get; set; } = VersionVector.Empty;

    /// <summary>The last round that each voter has acknowledged.</summary>
    public Dictionary<ReplicaId, long> Acknowledged { get; } = [];

    public bool IsEstablished => Phase is Idle or Proposing;

    /// <summary>The next entry, if the registry is still the one that it changes; null for none.</summary>
    public (ulong From, ReplicaRegistry To)? Decision { get; set; }

    /// <summary>The number of the last mutation that was committed in this term.</summary>
    public long Committed { get; private set; }

    /// <summary>The vector of the last committed round; null until a follower asks for it.</summary>
    public VersionVector? Durable { get; set; }

    /// <summary>The registry under which the voters were last asked.</summary>
    public ulong Registry { get; set; }

    /// <summary>When to ask them again, on the replica's monotonic clock.</summary>
    public long RepeatAtMs { get; set; }

    /// <summary>Ends <see cref="Preparing"/>, with the round that recovers a tail if there is one.</summary>
    public void EndPreparing(Round? round, int majority)
    {
        CorruptStateException.ThrowUnless(
            Phase is Preparing preparing && preparing.Promises.Count >= majority,
            "A term began twice, or without the promises of a majority.");
        Phase = round is null ? new Prepared() : new Reproposing(round);
    }

    public void Propose(Round round) => Phase = Phase switch
    {
        Prepared when round.Entry is { Count: 1 } => new Establishing(round),
        Idle => new Proposing(round),
        _ => throw new CorruptStateException($"A round was proposed while its term was {Phase.GetType().Name}."),
    };

    public void Commit(Round round, int majority)
    {
        CorruptStateException.ThrowUnless(
            round == Phase.Open && CountAcknowledging(round.Id) >= majority,
            "A round was committed twice, or without a majority.");
        round.State = RoundState.Committed;
        Committed = round.Entry?.Last ?? Committed;
        Durable = round.Vector ?? Durable;
        Phase = Phase is Reproposing ? new Prepared() : new Idle();
    }

    /// <summary>How many voters have acknowledged a round or a later one.</summary>
    public int CountAcknowledging(long round)
    {
        var count = 0;
        foreach (var last in Acknowledged.Values)
            count += last >= round ? 1 : 0;
        return count;
    }
}
