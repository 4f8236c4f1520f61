using KvStore.Core.Log;

namespace KvStore.Core.Replication.Watching;

// KVWATCH uses the log only to learn which keys have changed. It reads their state from the keyspace when it replies
// (GroupWatch). So drafts, rolled-back writes and lost conflicts never show, and runs, chunks and patches need no
// decoding. Nothing is added to the path of a write.
//
// The client keeps all state, as one WatchCursor for each group. Three parts of it are valid on any replica: a version
// vector of the mutations whose keys have been reported, a session token of the writes that replies may have shown, so
// that no key goes back, and the clocks of the last flushes. Its log position and scan cursor are valid only in one
// process, where they save a search.
//
// A WatchScan reads 1 MiB of the log on the disk's thread. It reads written records before they are synced, because a
// position does not outlive the process. Entries from anti-entropy are reported like mutations. Scans wait in a
// ScanQueue, and a call gives up only if none has ended for 3 s.
//
// Another replica resumes a cursor in three steps:
//
// 1. It waits until it has the token's writes, and no writes beyond a gap that the cursor may lack.
// 2. It searches its segments, newest first, for every mutation between the cursor's vector and its own. The search
//    spans calls, and keeps its progress in the cursor.
// 3. It follows the log from the earliest of them. If one is not found, the answer is NOHISTORY.
//
// The vector does not advance while values are missing (Expirer), because they return without a mutation. A snapshot
// keeps the clock of each closed origin that had no writes beyond a gap. A replica that lacks this clock, as after
// joining, answers NOHISTORY to a cursor from before the closing.
//
// One case is not detected: a backdated deletion, such as an eviction, beyond a dead origin's gap. If anti-entropy has
// brought it to the new replica, nothing names that origin.
//
// With several groups, WatchGather polls a replica of each. If a group's log names a key that it does not serve, the
// owner is asked for the state. A donor's deletions name every moved key after the move, so no change or listed key
// falls between two groups. A new group begins with a list of its keys. A drained group leaves the cursor once its log
// is read.

/// <summary>The mutations that a replica had applied at one moment.</summary>
/// <param name="Applied">Those without a gap.</param>
/// <param name="IsWhole">False if values were missing, which arrive later without a mutation.</param>
public sealed record WatchMark(VersionVector Applied, bool IsWhole);

/// <summary>Relates cursors to this replica. It has no state, so a watch costs nothing between its commands.</summary>
/// <remarks>
/// Invariants: a cursor's log positions belong to its incarnation. Another one adopts it only if it has all that the
/// reader has seen, and then searches its log for each applied mutation that was not reported.
/// </remarks>
public sealed class Watches
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly Peers _peers;
    private readonly Electorate _electorate;

    internal Watches(
        ReplicaContext context, Contents contents, MutationStream stream, Peers peers, Electorate electorate) =>
        (_context, _contents, _stream, _peers, _electorate) = (context, contents, stream, peers, electorate);

    /// <summary>The mutations that are applied now. The log has them after its next write.</summary>
    public WatchMark Mark() => new(_stream.Origins.Vector(), _contents.Keyspace.Missing.Now == 0);

    /// <summary>A session token of the keyspace.</summary>
    public SessionToken Seen() => _stream.Sessions.Current();

    /// <summary>Whether changes may be made that do not reach this replica.</summary>
    /// <param name="level">
    /// The reader's level. Above leader, half of the voters suffice to cut it off, as for any read. Otherwise the
    /// absent ones must be a majority, so one node of two serves alone.
    /// </param>
    public bool IsCutOff(ConsistencyLevel level)
    {
        var (voters, present) = (_electorate.Voters, 0);
        for (var i = 0; i < voters.Count; i++)
        {
            var voter = voters[i].Incarnation;
            if (voter == _context.Identity.Incarnation || _peers.Find(voter) is { IsPresent: true })
                present++;
        }
        return level > ConsistencyLevel.Leader
            ? !_electorate.Total.IsMajority(present)
            : _electorate.Total.IsMajority(voters.Count - present);
    }

    /// <summary>A cursor that follows the log from its end, which has all of the mark.</summary>
    public WatchCursor Begin(WatchMark mark, LogPosition end, bool lists) =>
        new(mark.IsWhole ? mark.Applied : VersionVector.Empty, Seen(), _contents.Keyspace.Flushes.OfAll.Clock)
        {
            DatabaseFlushes =
            [
                .. from flush in _contents.Keyspace.Flushes.Bounds
                   where flush.Database is not null
                   select (flush.Database.GetValueOrDefault(), flush.Version.Clock),
            ],
            Node = _context.Identity.Incarnation,
            Next = end,
            Listing = lists ? 0 : null,
        };

    /// <summary>Whether this replica can continue another process's cursor.</summary>
    /// <param name="cursor">The cursor.</param>
    /// <param name="isLate">Whether the client has waited for its time.</param>
    public SessionStanding StandingOf(WatchCursor cursor, bool isLate)
    {
        var standing = _stream.Sessions.StandingOf(cursor.Seen, isLate);
        if (standing != SessionStanding.Held)
            return standing;
        // No vector names the writes beyond a gap, so a search could not tell whether it has found them all.
        foreach (var (origin, progress) in _stream.Origins.Others)
        {
            if ((progress.HoldsBeyond || progress.WasNeverOpen) && !cursor.Reported[origin].IsClosed)
                return isLate || progress.IsClosed ? SessionStanding.Lost : SessionStanding.Behind;
        }
        return standing;
    }

    /// <summary>Moves a cursor that this replica holds to its log.</summary>
    public WatchCursor Adopt(WatchCursor cursor, LogPosition end) => cursor with
    {
        Node = _context.Identity.Incarnation,
        Next = end,
        Skip = 0,
        Listing = cursor.Listing is null ? null : 0,
        Search = LogPosition.Origin,
        Sought =
        [
            .. _stream.Origins.Vector()
                .Select(mark => new MutationRange(mark.Key, cursor.Reported[mark.Key].Number + 1, mark.Value.Number))
                .Where(static range => range.First <= range.Last),
        ],
    };
}
