using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// Estimates the size of a snapshot. A key's record is no larger there than in memory, but each member of a collection
/// repeats its version and the name of its key, and a stream's entry its fields. No write counts those names, so a walk
/// finds their mean length.
/// </summary>
internal sealed class SnapshotSize(ReplicaContext context, Keyspace keyspace) : IKeyVisitor
{
    /// <summary>A member's version and lengths, beyond what they take in memory.</summary>
    private const int MemberBytes = 20;

    /// <summary>The position of a list's element, or the id of a stream's entry, which memory packs.</summary>
    private const int PositionBytes = 20;

    /// <summary>About a tenth of a millisecond in each tick.</summary>
    private const int KeysPerTick = 1_000;

    /// <summary>A walk begins when the number of members has changed by this part.</summary>
    private const int ChangedPart = 16;

    /// <summary>Or after this long with any writes, which may have replaced the collections.</summary>
    private const long WalkIntervalMs = 60_000;

    private (long Members, ulong Clock, long AtMs) _walked;
    private (long NameBytes, long Members) _sums;
    private long _meanNameBytes;
    private ulong _cursor;

    // True until the data that the replica has started with is walked.
    private bool _isFirst = true;
    private bool _wasServing;

    /// <summary>By how much the first walk has changed the estimate. No write has caused that.</summary>
    public long CorrectedBytes { get; private set; }

    /// <summary>The bytes of all entries, and of those that are not tombstones.</summary>
    public (long All, long Live) Measure()
    {
        var (all, dead) = keyspace.Stored;
        var memberBytes = MemberBytes + _meanNameBytes;
        var bytes = all.Bytes + (all.Members * memberBytes);
        return (bytes, bytes - dead.Bytes - (dead.Members * memberBytes));
    }

    public void Tick()
    {
        if (_cursor == 0 && !TryBeginWalk())
        {
            _isFirst &= !context.Stage.IsServing;
            return;
        }
        var visitor = this;
        _cursor = keyspace.ScanKeys(_cursor, KeysPerTick, Keyspace.AllDatabases, Keyspace.Everything, ref visitor);
        if (_cursor != 0 || _sums.Members == 0)
            return;
        var beforeBytes = Measure().Live;
        _meanNameBytes = _sums.NameBytes / _sums.Members;
        CorrectedBytes += _isFirst ? Measure().Live - beforeBytes : 0;
        _isFirst &= !_wasServing;
    }

    void IKeyVisitor.Visit(ReadOnlySpan<byte> key, KeyType type)
    {
        long members = keyspace.CountMembers(key).Live;
        var nameBytes = key.Length + type switch
        {
            KeyType.List => PositionBytes,
            KeyType.Stream => PositionBytes + keyspace.PackingBytesOf(key),
            _ => 0,
        };
        _sums = (_sums.NameBytes + (members * nameBytes), _sums.Members + members);
    }

    private bool TryBeginWalk()
    {
        var members = keyspace.Stored.All.Members;
        var isOutdated = Math.Abs(members - _walked.Members) > _walked.Members / ChangedPart
            || (keyspace.Newest.Clock != _walked.Clock && context.ElapsedMs - _walked.AtMs >= WalkIntervalMs);
        if (members == 0 || !isOutdated)
            return false;
        (_walked, _sums) = ((members, keyspace.Newest.Clock, context.ElapsedMs), default);
        _wasServing = context.Stage.IsServing;
        return true;
    }
}
