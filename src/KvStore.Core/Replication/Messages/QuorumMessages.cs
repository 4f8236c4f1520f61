using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// "Which versions do you hold of these, and how far is your clock?" Asked of every voter before a command above level
/// one is executed, for all that arrived together. If it is lost, it is asked again.
/// </summary>
/// <param name="Replica">Who asks.</param>
/// <param name="Registry">The hash of the registry that it knows: one that knows another does not answer.</param>
/// <param name="Round">Named in the answer; never used again.</param>
/// <param name="Count">How many.</param>
/// <param name="Records">As many <see cref="EntryRecord"/>s without values: a flush, and deletions of keys, under the
/// versions that the asker has.</param>
public sealed record QuorumRead(
    IncarnationId Replica, ulong Registry, long Round, int Count, ReadOnlyMemory<byte> Records) : PeerMessage
{
    /// <summary>What the voter is to promise for the keys as well; none where they are only read.</summary>
    public Ballot Ballot { get; init; }
}

/// <summary>
/// The clocks under which one replica, and no other, may write some keys: all above the first, and below the limit.
/// </summary>
/// <param name="Clock">Stamps nothing itself, and is never used again by its replica.</param>
/// <param name="Limit">The first clock that is no longer in it.</param>
public readonly record struct Ballot(ulong Clock, ulong Limit)
{
    /// <summary>Whether there is none.</summary>
    public bool IsNone => Limit == 0;
}

/// <summary>What a voter says of a key when it is asked for a promise.</summary>
/// <param name="IsGiven">It will not promise the key to another before that ballot has ended.</param>
/// <param name="Limit">
/// The limit of a ballot that was promised earlier, and under which something may have been written that the voter does
/// not hold; 0 where there is none.
/// </param>
public readonly record struct KeyPromise(bool IsGiven, ulong Limit);

/// <summary>
/// Answers a <see cref="QuorumRead"/>. If it is lost, the question comes again.
/// </summary>
/// <param name="Replica">Who answers.</param>
/// <param name="Round">As in the question.</param>
/// <param name="Clock">The greatest clock that it has seen: no version that it holds is above it.</param>
/// <param name="Versions">What a power cut would leave of each, in the order of the question.</param>
/// <param name="HasMore">Some entries found no room: the asker takes these in, and asks again.</param>
/// <param name="Count">How many entries.</param>
/// <param name="Records">Those that are newer than what the asker has, synced or not.</param>
public sealed record QuorumReport(
    IncarnationId Replica,
    long Round,
    ulong Clock,
    IReadOnlyList<VersionStamp> Versions,
    bool HasMore,
    int Count,
    ReadOnlyMemory<byte> Records) : PeerMessage
{
    /// <summary>
    /// In the order of the question. Empty where nothing was to be promised, and no other ballot is open.
    /// </summary>
    public IReadOnlyList<KeyPromise> Promises { get; init; } = [];
}

/// <summary>
/// "Hold my mutations up to a number, and these entries, and tell me when a power cut would leave them." If it is lost,
/// it is asked again.
/// </summary>
/// <param name="Replica">Who asks, and the origin of the mutations.</param>
/// <param name="Registry">As in a <see cref="QuorumRead"/>.</param>
/// <param name="Round">As there.</param>
/// <param name="Number">The last mutation that counts; 0 for none.</param>
/// <param name="Count">How many entries.</param>
/// <param name="Records">Entries of others that a client is about to be shown, under their versions.</param>
public sealed record QuorumHold(
    IncarnationId Replica, ulong Registry, long Round, long Number, int Count, ReadOnlyMemory<byte> Records)
    : PeerMessage
{
    /// <summary>
    /// The clock of a ballot that has ended; 0 for none. Then the records only name its keys: those that were written,
    /// which the voter holds only where its promise still stands, under the ballot's clock, and those that were not,
    /// under none.
    /// </summary>
    public ulong Ballot { get; init; }
}

/// <summary>
/// "All that you asked for is on my disk." Answers a <see cref="QuorumHold"/>; if it is lost, the question comes again.
/// </summary>
public sealed record QuorumHeld(IncarnationId Replica, long Round) : PeerMessage
{
    /// <summary>
    /// The positions of the ballot's keys for which this answer does not count: the voter did not promise them to the
    /// ballot, or has promised them to another since.
    /// </summary>
    public IReadOnlyList<int> Refused { get; init; } = [];
}

/// <summary>Where a replica stands as a voter; part of its status.</summary>
/// <param name="Epoch">The last set of voters that it has installed, as a hash; 0 for none.</param>
/// <param name="IsDamaged">It may lack writes that it has acknowledged, so it counts for no majority.</param>
public readonly record struct VoteState(ulong Epoch, bool IsDamaged);
