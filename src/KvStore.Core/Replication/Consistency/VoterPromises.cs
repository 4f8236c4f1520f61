using KvStore.Core.Memory;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// What this replica's voter has promised: that it lets a key be written under the clocks of one ballot, until that has
/// ended or its clocks have passed. docs/internals/quorums.md has the argument.
/// <para>
/// A promise is kept in memory. What must outlive the process is a single clock, below which nothing is promised again:
/// the reservation of clocks, which is on disk before a promise that it covers is given. So a promise costs no write of
/// its own, and the log and snapshots hold nothing more.
/// </para>
/// </summary>
internal sealed class VoterPromises(
    ReplicaContext context,
    ClockReservation reservation,
    Electorate electorate,
    Registrations registrations,
    Peers peers,
    Origins origins)
{
    /// <summary>
    /// Keys at a time: what four rounds may name, in 4 MB. Beyond it old promises are merged into one floor, and if
    /// all are young, new ones are refused until some end.
    /// </summary>
    private const int MaxKeys = 64 * 1024;

    // By the hash of a key. Two keys that share one are promised together, which is as safe.
    private readonly Dictionary<ulong, Promise> _byKey = [];
    private ulong _floor;
    private ulong _epoch;
    private long _sweptMs = -1;

    /// <summary>Keys under a promise whose ballot has not ended.</summary>
    public int Open => _byKey.Values.Count(static p => !p.HasEnded);

    /// <summary>
    /// Whether a promise may be given: it is kept over a power cut. Otherwise that is on its way to the disk.
    /// </summary>
    public bool MayGive(Ballot ballot) => reservation.CoversOrExtend(ballot.Limit);

    /// <summary>
    /// Every write with a clock up to this is held here, or something newer: a ballot that ends below it can leave
    /// nothing behind any more.
    /// </summary>
    public ulong Covered
    {
        get
        {
            var least = ulong.MaxValue;
            foreach (var replica in registrations.Registry.Current)
            {
                if (replica.Incarnation != context.Identity.Incarnation)
                    least = Math.Min(least, origins.Find(replica.Incarnation)?.Mark.Clock ?? 0);
            }
            foreach (var progress in origins.Others.Values)
                least = Math.Min(least, progress.Mark.Clock);
            return least;
        }
    }

    /// <summary>What stands of other ballots for a key, and whether this one is promised from now on.</summary>
    /// <param name="key">The key.</param>
    /// <param name="replica">Who asks.</param>
    /// <param name="ballot">What for; none to ask only.</param>
    /// <param name="held">The version that is held of the key.</param>
    /// <param name="covered"><see cref="Covered"/>.</param>
    public KeyPromise Give(
        ReadOnlySpan<byte> key, IncarnationId replica, Ballot ballot, VersionStamp held, ulong covered)
    {
        var hash = Hash(key);
        var isKnown = _byKey.TryGetValue(hash, out var promise);
        var isRepeated = isKnown && promise.Is(replica, ballot.Clock);
        var limit = isRepeated ? promise.Before : isKnown ? promise.Limit : _floor;
        if (limit <= covered || limit <= held.Clock)
            limit = 0;
        if (ballot.IsNone)
            return new KeyPromise(IsGiven: false, limit);
        if (isRepeated)
            return new KeyPromise(!promise.HasEnded, limit);
        if (ballot.Clock <= Math.Max(limit, held.Clock))
            return new KeyPromise(IsGiven: false, limit);
        if (isKnown && IsReserved(promise))
            return new KeyPromise(IsGiven: false, limit);
        if (!isKnown && _byKey.Count >= MaxKeys && !MakeRoom(covered))
            return new KeyPromise(IsGiven: false, limit);
        // With its next status it tells everyone up to where this ballot may write: who votes after a change of voters
        // promises nothing below, though it knows nothing of the ballot.
        context.Clock.Observe(ballot.Clock);
        var ended = promise.HasEnded ? (promise.Holder, promise.Clock) : promise.Held;
        _byKey[hash] = new Promise(replica, ballot.Clock, ballot.Limit, limit, context.ElapsedMs) { Held = ended };
        return new KeyPromise(IsGiven: true, limit);
    }

    /// <summary>Ends the promises of a ballot whose writes have all been applied here.</summary>
    /// <returns>
    /// The positions of the written keys that this voter must not acknowledge: it did not promise them to the ballot,
    /// or has promised them to another since.
    /// </returns>
    public List<int> End(QuorumHold question)
    {
        var refused = new List<int>();
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count; i++)
        {
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            if (record.Version.Clock == 0)
                continue;
            var hash = Hash(record.Key);
            if (_byKey.TryGetValue(hash, out var promise) && promise.Is(question.Replica, question.Ballot))
                // A key of which only members were written is not above what earlier ballots may have left.
                _byKey[hash] = promise with { HasEnded = true, Limit = promise.Before };
            else if (promise.Held != (question.Replica, question.Ballot))
                refused.Add(i);
        }
        return refused;
    }

    /// <summary>Nothing was written of some keys of a ballot, nor will be: others may have them.</summary>
    public void Release(QuorumHold question)
    {
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count; i++)
        {
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            var hash = Hash(record.Key);
            if (record.Version.Clock == 0
                && _byKey.TryGetValue(hash, out var promise)
                && promise.Is(question.Replica, question.Ballot)
                && !promise.HasEnded)
                // What was promised before may still have left something.
                _byKey[hash] = promise with { Limit = promise.Before, HasEnded = true };
        }
    }

    /// <summary>
    /// Time has passed. Begins anew where this replica votes since it has compared itself with all others, or has
    /// started.
    /// </summary>
    public void Check()
    {
        if (!electorate.IsVoting || _epoch == electorate.VotesUnder)
            return;
        _epoch = electorate.VotesUnder;
        _byKey.Clear();
        // Above all that an earlier process may have promised. The reservation that it read from disk is; where it read
        // less than was there, no coordinator was further than it says it is by now.
        _floor = peers.All.Aggregate(
            context.Clock.Last, static (greatest, peer) => Math.Max(greatest, peer.Vector[peer.Replica].Clock));
        _floor += HybridClock.Units(context.Settings.BallotMs);
    }

    /// <summary>
    /// Whether a promise is too young to be replaced, whatever the clocks say. Its coordinator has one ballot's time to
    /// execute, and as much again for the write to arrive. Replacing it would be safe, but would fail that write.
    /// </summary>
    private bool IsReserved(Promise promise) =>
        !promise.HasEnded && context.ElapsedMs - promise.GivenMs < 2L * context.Settings.BallotMs;

    private bool MakeRoom(ulong covered)
    {
        // One sweep for all keys of a question.
        if (_sweptMs == context.ElapsedMs)
            return false;
        _sweptMs = context.ElapsedMs;
        foreach (var (hash, promise) in _byKey)
        {
            if (IsReserved(promise))
                continue;
            _byKey.Remove(hash);
            if (promise.Limit <= covered)
                continue;
            _floor = Math.Max(_floor, promise.Limit);
            context.Counters.PromisesDropped += promise.HasEnded ? 0 : 1;
        }
        return _byKey.Count < MaxKeys;
    }

    private ulong Hash(ReadOnlySpan<byte> key) => ByteHash.Of(key, context.HashSeed);

    /// <summary>The last promise for a key.</summary>
    /// <param name="Holder">The coordinator that has it.</param>
    /// <param name="Clock">The ballot's.</param>
    /// <param name="Limit">Below this something may yet be written that is not held here; 0 for nothing.</param>
    /// <param name="Before">The same of the ballots before it.</param>
    /// <param name="GivenMs">When it was given, in milliseconds of this process.</param>
    private readonly record struct Promise(IncarnationId Holder, ulong Clock, ulong Limit, ulong Before, long GivenMs)
    {
        public bool HasEnded { get; init; }

        /// <summary>
        /// The last ballot that had ended before: a coordinator that asks again is told again that it is held.
        /// </summary>
        public (IncarnationId Replica, ulong Clock) Held { get; init; }

        public bool Is(IncarnationId replica, ulong clock) => Holder == replica && Clock == clock;
    }
}
