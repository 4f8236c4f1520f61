using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Thrifty Paxos with a hedge. While rounds are quick, one asks only the majority that decided the last, and the other
/// voters only if it takes long. To the protocol this is a delayed or lost message, so it cannot affect safety.
/// </summary>
public sealed class Thrift
{
    /// <summary>
    /// The most that a failing voter delays a round. Slower rounds wait for disks or the network, and gain more from
    /// the first answers of all voters than from saved work.
    /// </summary>
    public const long HedgeMs = 10;

    // Empty if the next round must ask all.
    private readonly List<ReplicaId> _majority = [];
    private Round? _round;

    /// <summary>Set by an owner that calls <see cref="Quorum.Hedge"/> at <see cref="HedgeAtMs"/>.</summary>
    public bool IsEnabled { get; set; }

    /// <summary>When the other voters are due, on the replica's monotonic clock; null if none is left out.</summary>
    public long? HedgeAtMs => _round is { State: RoundState.Open } round ? round.StartedMs + HedgeMs : null;

    /// <summary>
    /// Whether a voter could fail to apply an entry that was not its tail first: a large one is not published, and a
    /// renewal or patch needs values that only a tail keeps or fetches.
    /// </summary>
    internal static bool NeedsEveryTail(Mutations entry, int maxPublishedBytes)
    {
        if (entry.Records.Length > maxPublishedBytes)
            return true;
        for (var records = entry.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, entry.Origin);
            if (record.Kind == RecordKind.Patch
                || StorageKey.Parse(record.Key) is { IsExpiry: true } or { IsFieldDeadline: true })
                return true;
        }
        return false;
    }

    internal void Begin(Round round) => _round = IsEnabled && _majority.Count > 0 ? round : null;

    internal bool LeavesOut(ReplicaId voter) => HedgeAtMs is not null && !_majority.Contains(voter);

    internal void OnCommitted(Term term, Round round, long nowMs)
    {
        Reset();
        foreach (var (voter, acknowledged) in term.Acknowledged)
        {
            if (acknowledged >= round.Id && nowMs - round.StartedMs < HedgeMs)
                _majority.Add(voter);
        }
    }

    /// <summary>Leaves nobody out until another round is committed.</summary>
    internal void Reset()
    {
        _round = null;
        _majority.Clear();
    }
}
