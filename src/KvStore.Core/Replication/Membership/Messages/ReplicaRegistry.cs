using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Who may hold data: the replicas that deletions must have reached before they are forgotten about. A two-phase set
/// that only grows: the same whatever the order in which changes arrive, never shrunk by silence, and what was
/// forgotten stays so. Immutable. ReplicaRegistry.Format.cs describes its bytes.
/// </summary>
public sealed partial class ReplicaRegistry
{
    /// <summary>
    /// More replicas than a cluster of full copies has: no further one registers. Of the forgotten ones the newest are
    /// remembered, as many as there is room for.
    /// </summary>
    public const int MaxEntries = 1024;

    private const ulong GenerationWithoutDonors = 1;
    private const ulong HashSeed = 0x5851f42d4c957f2d;

    /// <summary>Knows no replica.</summary>
    public static readonly ReplicaRegistry Empty = new(0, 0, default, []);

    private readonly RegisteredReplica[] _entries;
    private readonly Dictionary<ReplicaId, RegisteredReplica> _byReplica;
    private readonly Dictionary<IncarnationId, RegisteredReplica> _byIncarnation = [];
    private readonly byte[] _bytes;

    private ReplicaRegistry(ulong generation, long foundedMs, VoterFloor floor, IEnumerable<RegisteredReplica> entries)
    {
        Generation = generation;
        FoundedMs = foundedMs;
        Floor = floor;
        _entries = [.. entries.OrderBy(static e => e.ReplicaId)];
        _byReplica = _entries.ToDictionary(static e => e.ReplicaId);
        foreach (var entry in Current)
            _byIncarnation[entry.Incarnation] = entry;
        _bytes = Encode();
        Hash = ByteHash.Of(_bytes, HashSeed);
    }

    /// <summary>
    /// The incarnation id of the replica that began with nothing to load from: two replicas grew from one exactly where
    /// these are equal. 0 where none has begun yet.
    /// </summary>
    public ulong Generation { get; }

    /// <summary>When the generation was founded, in Unix milliseconds; 0 if an earlier release founded it.</summary>
    public long FoundedMs { get; }

    /// <summary>The least number of voters.</summary>
    public VoterFloor Floor { get; }

    /// <summary>Whether every replica but the founder has a donor: false where it grew from version 1.</summary>
    public bool NamesDonors => Generation != GenerationWithoutDonors;

    /// <summary>Equal on two replicas exactly when their registries are.</summary>
    public ulong Hash { get; }

    /// <summary>All, forgotten ones included, ordered by store.</summary>
    public IReadOnlyList<RegisteredReplica> Entries => _entries;

    /// <summary>Those that deletions wait for.</summary>
    public IEnumerable<RegisteredReplica> Current => _entries.Where(static e => !e.Forgotten);

    /// <summary>The forgotten voters that still count towards the size of a majority.</summary>
    public IEnumerable<RegisteredReplica> ReservedVotes => EverVoted.Where(static e => e.KeepsVote && e.Votes);

    /// <summary>The nodes with a vote, reserved or not. One whose disk was replaced counts once.</summary>
    public int VotingNodes => Current.Where(static e => e.Votes).Concat(ReservedVotes)
        .DistinctBy(static e => e.Name, StringComparer.Ordinal).Count();

    /// <inheritdoc cref="VoteHolders.Of"/>
    internal IReadOnlyList<RegisteredReplica> EverVoted => field ??= VoteHolders.Of(_entries);

    /// <summary>The replicas that may have acknowledged a commit, and may still have it.</summary>
    public IEnumerable<RegisteredReplica> PossibleAcceptors =>
        EverVoted.Where(static e => !e.Forgotten).Concat(ReservedVotes);

    /// <summary>Its encoded form, as it is logged and sent.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>The entry of a store, forgotten or not; null where it is unknown.</summary>
    public RegisteredReplica? Find(ReplicaId replicaId) => _byReplica.GetValueOrDefault(replicaId);

    /// <summary>
    /// Whether an incarnation id is the current process of one that is not forgotten: an origin that may accept more.
    /// </summary>
    public bool IsCurrent(IncarnationId incarnation) => _byIncarnation.ContainsKey(incarnation);

    /// <summary>
    /// The entry of which an incarnation id is the current process; null where there is none, or it is forgotten.
    /// </summary>
    public RegisteredReplica? FindCurrent(IncarnationId incarnation) => _byIncarnation.GetValueOrDefault(incarnation);

    /// <summary>True when no further replica may register.</summary>
    public bool IsFull => Current.Count() >= MaxEntries;

    /// <summary>A registry in which no replica is registered yet, of a generation that begins.</summary>
    public static ReplicaRegistry Begin(ulong generation, long foundedMs = 0) =>
        new(generation, foundedMs, default, []);

    /// <summary>
    /// Whether the other is of another generation: the two grew apart from the beginning, and are never merged.
    /// </summary>
    public bool DivergesFrom(ulong generation) => Generation != 0 && generation != 0 && Generation != generation;

    /// <summary>
    /// What both know: of each store the last entry, forgotten where either has it so; this same registry where the
    /// other adds nothing.
    /// </summary>
    /// <exception cref="ArgumentException">The other is of another generation.</exception>
    public ReplicaRegistry Merge(ReplicaRegistry other)
    {
        if (DivergesFrom(other.Generation))
            throw new ArgumentException(
                $"A registry of generation {other.Generation:x} is none of {Generation:x}.", nameof(other));
        return other.Hash == Hash
            ? this
            : Merge(Math.Max(Generation, other.Generation), Math.Max(FoundedMs, other.FoundedMs), other.Entries)
                .WithFloor(other.Floor);
    }

    /// <summary>With one entry added or changed.</summary>
    public ReplicaRegistry With(RegisteredReplica entry) => Merge(Generation, FoundedMs, [entry]);

    /// <summary>With a floor, unless it has a later one.</summary>
    public ReplicaRegistry WithFloor(VoterFloor floor) =>
        VoterFloor.Later(Floor, floor) == Floor ? this : new(Generation, FoundedMs, floor, _entries);

    /// <summary>With no higher floor than it has voters. This wins over a concurrent change by a setting.</summary>
    internal ReplicaRegistry Shrunk() => Floor.Voters > Math.Max(VotingNodes, 1)
        ? WithFloor(new VoterFloor(Math.Max(VotingNodes, 1), Floor.Version + 2))
        : this;

    /// <summary>With a store marked as forgotten; the same where it is unknown.</summary>
    public ReplicaRegistry Forget(ReplicaId replicaId) =>
        Find(replicaId) is { } entry ? With(entry with { Forgotten = true }) : this;

    /// <summary>Without some of its <see cref="ReservedVotes"/>.</summary>
    internal ReplicaRegistry Release(IEnumerable<RegisteredReplica> reserved) =>
        Merge(Generation, FoundedMs, [.. reserved.Select(static e => e with { VoteChanges = e.VoteChanges + 1 })]);

    /// <summary>The result of logging a later registry. One that follows an empty one replaces all before.</summary>
    internal ReplicaRegistry FollowedBy(ReplicaRegistry later, bool wasDropped) =>
        wasDropped || DivergesFrom(later.Generation) ? later : Merge(later);

    /// <summary>With no time that no clock has: the replica that registers next is later.</summary>
    public ReplicaRegistry WithPossibleClocks() =>
        _entries.All(static e => e.Clock < HybridClock.Limit)
            ? this
            : new(
                Generation,
                FoundedMs,
                Floor,
                _entries.Select(static e => e.Clock < HybridClock.Limit ? e : e with { Clock = 0 }));

    private ReplicaRegistry Merge(ulong generation, long foundedMs, IReadOnlyList<RegisteredReplica> others)
    {
        var byReplica = new Dictionary<ReplicaId, RegisteredReplica>(_byReplica);
        foreach (var entry in others)
        {
            byReplica[entry.ReplicaId] =
                byReplica.TryGetValue(entry.ReplicaId, out var known) ? Later(known, entry) : entry;
        }
        var merged = new ReplicaRegistry(generation, foundedMs, Floor, Bound(VoteHolders.Reconcile(byReplica.Values)));
        return merged.Hash == Hash ? this : merged;
    }

    private static RegisteredReplica Later(RegisteredReplica one, RegisteredReplica other)
    {
        var later = RegisteredReplica.ByAge.Compare(one, other) < 0 ? other : one;
        return later with
        {
            Forgotten = one.Forgotten || other.Forgotten,
            Cutoff = one.Cutoff > other.Cutoff ? one.Cutoff : other.Cutoff,
            VoteChanges = Math.Max(one.VoteChanges, other.VoteChanges),
            KeepsVote = KeepsVoteAfterMerge(one, other),
            FirstId = one.FirstId > other.FirstId ? one.FirstId : other.FirstId,
        };
    }

    private static bool KeepsVoteAfterMerge(RegisteredReplica one, RegisteredReplica other)
    {
        // A vote that was forgotten together with its replica is never reserved again.
        if (one.IsGone || other.IsGone)
            return false;
        return one.KeepsVote || other.KeepsVote;
    }

    // A current entry is never dropped: where two sides let in the last ones at the same time, there are a few more.
    private static IEnumerable<RegisteredReplica> Bound(List<RegisteredReplica> entries)
    {
        var current = entries.Count(static e => !e.Forgotten);
        return entries
            .OrderBy(static e => e.Forgotten)
            .ThenByDescending(static e => e, RegisteredReplica.ByAge)
            .Take(Math.Max(current, MaxEntries));
    }
}

/// <summary>
/// Who may hold data, as the sender knows it: sent where a status shows that the receiver knows something else. If it
/// is lost, the next status shows it again.
/// </summary>
public sealed record RegistryUpdate(IncarnationId Replica, ReplicaRegistry Registry) : PeerMessage;
