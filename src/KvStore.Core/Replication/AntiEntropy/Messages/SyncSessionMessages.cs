using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Asks for digests: of all partitions, which opens a session, or of the slots of one of them. Repeated if nothing
/// comes.
/// </summary>
/// <param name="Replica">Who asks.</param>
/// <param name="Transfer">The session, named by the asker; what answers another one is ignored.</param>
/// <param name="Partition">Which partition's slots; <see cref="Root"/> for the partitions themselves.</param>
public sealed record DigestRequest(IncarnationId Replica, ulong Transfer, int Partition) : PeerMessage
{
    /// <summary>As a partition: the digests of all partitions.</summary>
    public const int Root = Keyspace.Partitions;

    /// <summary>Which slots of the partition.</summary>
    public SlotSet Slots { get; init; } = SlotSet.All;
}

/// <summary>What the donor's keyspace adds up to. If it is lost, it is asked for again.</summary>
/// <param name="Replica">The donor.</param>
/// <param name="Transfer">As in the request.</param>
/// <param name="Partition">As in the request.</param>
/// <param name="Flushes">The donor's flush versions.</param>
/// <param name="Vector">What the donor's keyspace held when the digests were read.</param>
/// <param name="Digests">64 of partitions, or those of the slots that were asked for, in order.</param>
public sealed record DigestReply(
    IncarnationId Replica,
    ulong Transfer,
    int Partition,
    FlushVersions Flushes,
    VersionVector Vector,
    ReadOnlyMemory<UInt128> Digests) : PeerMessage
{
    /// <summary>
    /// As in the donor's status, when the digests were read: the receiver must cover it, or may hold what was deleted.
    /// </summary>
    public VersionVector Collected { get; init; } = VersionVector.Empty;

    /// <summary>Up to which clock the donor had collected when the digests were read.</summary>
    public ulong CollectedClock { get; init; }

    /// <summary>
    /// A hash of the registry that the donor knew when it answered: the receiver takes nothing while it knows another.
    /// </summary>
    public ulong Registry { get; init; }

    /// <summary>
    /// The donor's suspect slots, in order: what it says of these is not worth more than what another replica has.
    /// </summary>
    public IReadOnlyList<int> Suspects { get; init; } = [];

    /// <summary>As in the request.</summary>
    public SlotSet Slots { get; init; } = SlotSet.All;

    /// <summary>How many digests an answer for these slots of <paramref name="partition"/> has.</summary>
    public static int CountOf(int partition, SlotSet slots) =>
        partition == DigestRequest.Root ? Keyspace.Partitions : slots.Count;
}

/// <summary>What a receiver asks for of the entries of some slots. The byte is part of the message.</summary>
public enum TransferStep : byte
{
    /// <summary>All of them: a join, and slots that are suspect at the receiver.</summary>
    Everything,

    /// <summary>
    /// Those that the receiver's vector does not cover: what it must lack, unless it has it from beyond a gap.
    /// </summary>
    News,

    /// <summary>A <see cref="ListedEntry"/> of each.</summary>
    List,

    /// <summary>Of a chunk that was listed, the entries that the receiver lacks or has older or other.</summary>
    Wanted,
}

/// <summary>Asks for a chunk of the donor's keyspace. Repeated if nothing comes.</summary>
/// <param name="Replica">Who asks.</param>
/// <param name="Transfer">The session, named by the asker; what answers another one is ignored.</param>
/// <param name="Cursor">Where the chunk begins: the partition in the low 6 bits, the place within it above. The place 0
/// is its beginning.</param>
/// <param name="Last">The last partition that is asked for.</param>
/// <param name="Slots">Which slots of these partitions.</param>
public sealed record TransferRequest(IncarnationId Replica, ulong Transfer, ulong Cursor, int Last, SlotSet Slots)
    : PeerMessage
{
    /// <summary>What is asked for.</summary>
    public TransferStep Step { get; init; }

    /// <summary>For <see cref="TransferStep.News"/>: what the asker holds.</summary>
    public VersionVector Held { get; init; } = VersionVector.Empty;

    /// <summary>
    /// For a list, and for what is wanted of it: the seed of the asker's keyspace, which keys are hashed with.
    /// </summary>
    public ulong Seed { get; init; }

    /// <summary>For what is wanted of a list: the cursor behind the chunk that was listed.</summary>
    public ulong Until { get; init; }

    /// <summary>What is wanted of a list, by the hashes of the keys.</summary>
    public IReadOnlyCollection<ulong> Wanted { get; init; } = [];
}

/// <summary>
/// Entries of the donor's keyspace, or a list of them. A chunk too large for a frame comes in several parts.
/// </summary>
/// <param name="Replica">The donor.</param>
/// <param name="Transfer">As in the request.</param>
/// <param name="Cursor">As in the request.</param>
/// <param name="Answer">The donor numbers its answers. A request may be answered twice, with the entries cut into parts
/// in two ways.</param>
/// <param name="Part">0, 1, 2, … within the answer: a part that was lost shows.</param>
/// <param name="More">True when another part of the chunk follows.</param>
/// <param name="Next">The cursor of the next chunk; 0 when there is none up to the last partition that was asked
/// for.</param>
/// <param name="Flushes">The donor's flush versions.</param>
/// <param name="Vector">What the donor's keyspace held before the entries of this chunk were read.</param>
/// <param name="Count">How many entries.</param>
/// <param name="Records">
/// As many <see cref="EntryRecord"/>s with their incarnation ids, or <see cref="ListedEntry"/>s; checked when it was
/// decoded.
/// </param>
public sealed record TransferChunk(
    IncarnationId Replica,
    ulong Transfer,
    ulong Cursor,
    long Answer,
    int Part,
    bool More,
    ulong Next,
    FlushVersions Flushes,
    VersionVector Vector,
    int Count,
    ReadOnlyMemory<byte> Records) : PeerMessage
{
    /// <summary>As in the request: a list and what is wanted of it have the same cursor.</summary>
    public TransferStep Step { get; init; }

    /// <summary>As in <see cref="DigestReply"/>.</summary>
    public VersionVector Collected { get; init; } = VersionVector.Empty;

    /// <summary>As in <see cref="DigestReply"/>.</summary>
    public ulong CollectedClock { get; init; }

    /// <summary>
    /// A hash of the registry that the donor knew when it answered: the receiver takes nothing while it knows another.
    /// </summary>
    public ulong Registry { get; init; }

    /// <summary>As in <see cref="DigestReply"/>.</summary>
    public IReadOnlyList<int> Suspects { get; init; } = [];
}

/// <summary>The donor can't donate: it is loading itself. If it is lost, the time-out tells.</summary>
public sealed record TransferRefused(IncarnationId Replica, ulong Transfer) : PeerMessage;

/// <summary>
/// "I hold what you lack: have a session with me." What ends a session whose receiver had something newer. If it is
/// lost, the next periodic session finds the same.
/// </summary>
public sealed record RepairInvite(IncarnationId Replica) : PeerMessage;
