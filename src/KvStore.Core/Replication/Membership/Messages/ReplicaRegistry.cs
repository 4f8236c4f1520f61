using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Who may hold data: the replicas that deletions must have reached before they are forgotten about. A two-phase set
/// that only grows: the same whatever the order in which changes arrive, never shrunk by silence, and what was
/// forgotten stays so. Immutable. Its bytes:
/// <code>
///   version     1   7
///   generation  8   little-endian like all below
///   founded     8   Unix milliseconds
///   floor      10   voters 2, version 8
///   count       2
/// entry store 8, incarnation id 8, clock 8, donor 8, flags 1 (1 durable, 2 forgotten, 4 complete, 8 keeps its vote),
/// vote changes 2, name 1 + UTF-8, cutoff 16, first identity 8; ordered by store
/// </code>
/// Version 6 has no floor, and is written until one is stored.
/// Version 5 has neither flag 8 nor first identities, and is written while no entry needs them.
/// Version 4 has no cutoffs, and is written while no entry has one.
/// Version 3 has no founding time, and is written for a generation that was founded without one.
/// Version 2 has no vote changes: every replica that has loaded votes, and no other. It is written where that is so,
/// for peers of before. Version 1, which older folders hold, has neither generation nor donors: all of those count as
/// one generation, 1, and its entries as complete.
/// </summary>
public sealed class ReplicaRegistry
{
    /// <summary>
    /// More replicas than a cluster of full copies has: no further one registers. Of the forgotten ones the newest are
    /// remembered, as many as there is room for.
    /// </summary>
    public const int MaxEntries = 1024;

    private const byte FormatVersion = 7;
    private const byte VersionWithoutFloor = 6;
    private const byte VersionWithoutReservedVotes = 5;
    private const byte VersionWithoutCutoffs = 4;
    private const byte VersionWithoutFoundingTime = 3;
    private const byte VersionWithoutVotes = 2;
    private const byte VersionWithoutGeneration = 1;
    private const ulong GenerationWithoutDonors = 1;
    private const byte DurableFlag = 1;
    private const byte ForgottenFlag = 2;
    private const byte CompleteFlag = 4;
    private const byte KeepsVoteFlag = 8;
    private const int HeadBytes = 19;
    private const int SmallestEntryBytes = 26;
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

    /// <summary>The first protocol version that can read it.</summary>
    internal byte? SinceProtocol => _bytes[0] switch
    {
        FormatVersion => ProtocolVersion.PeerHealth,
        VersionWithoutFloor => ProtocolVersion.LastingFaults,
        VersionWithoutReservedVotes => ProtocolVersion.AutomaticForgetting,
        _ => null,
    };

    /// <summary>The bytes, as above.</summary>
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

    /// <summary>Reads the bytes of a registry.</summary>
    /// <exception cref="FormatException">They are none.</exception>
    public static ReplicaRegistry Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "registry of replicas");
        var version = from.Byte();
        if (version is < VersionWithoutGeneration or > FormatVersion)
            throw from.Malformed($"version {version}");
        var generation = version > VersionWithoutGeneration ? from.UInt64() : GenerationWithoutDonors;
        var foundedMs = version > VersionWithoutFoundingTime ? from.Number() : 0;
        var floor = version > VersionWithoutFloor ? new VoterFloor(from.UInt16(), from.Number()) : default;
        if (version > VersionWithoutFloor && floor.Voters is 0 or > MaxEntries)
            throw from.Malformed($"a floor of {floor.Voters} voters");
        var entries = new RegisteredReplica[from.ShortCount(SmallestEntryBytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = ReadEntry(ref from, version);
            if (i > 0 && entries[i].ReplicaId <= entries[i - 1].ReplicaId)
                throw from.Malformed("entries out of order");
        }
        from.End();
        return new ReplicaRegistry(generation, foundedMs, floor, entries);
    }

    private static RegisteredReplica ReadEntry(ref ByteReader from, byte version)
    {
        var hasGeneration = version > VersionWithoutGeneration;
        var (replica, incarnation, clock) = (new ReplicaId(from.UInt64()), from.Incarnation(), from.UInt64());
        var donor = new ReplicaId(hasGeneration ? from.UInt64() : 0);
        var flags = from.Byte() | (hasGeneration ? 0 : CompleteFlag);
        var mayKeepVote = version > VersionWithoutReservedVotes && (flags & ForgottenFlag) != 0;
        if (flags > (DurableFlag | ForgottenFlag | CompleteFlag | (mayKeepVote ? KeepsVoteFlag : 0))
            || replica == ReplicaId.None
            || incarnation == IncarnationId.None)
        {
            throw from.Malformed("an entry that names no replica");
        }
        var voteChanges = version > VersionWithoutVotes ? from.UInt16() : (flags & CompleteFlag) != 0 ? 1 : 0;
        return new RegisteredReplica(
            replica,
            from.ShortText(),
            incarnation,
            clock,
            donor,
            Durable: (flags & DurableFlag) != 0,
            Complete: (flags & CompleteFlag) != 0,
            Forgotten: (flags & ForgottenFlag) != 0)
        {
            VoteChanges = voteChanges,
            Cutoff = version > VersionWithoutCutoffs ? new(from.UInt64(), from.Incarnation()) : default,
            FirstId = version > VersionWithoutReservedVotes ? new(from.UInt64()) : default,
            KeepsVote = (flags & KeepsVoteFlag) != 0,
        };
    }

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

    private static RegisteredReplica Later(RegisteredReplica one, RegisteredReplica other) =>
        (RegisteredReplica.ByAge.Compare(one, other) < 0 ? other : one) with
        {
            Forgotten = one.Forgotten || other.Forgotten,
            Cutoff = one.Cutoff > other.Cutoff ? one.Cutoff : other.Cutoff,
            VoteChanges = Math.Max(one.VoteChanges, other.VoteChanges),
            KeepsVote = (one.KeepsVote || other.KeepsVote) && !one.IsGone && !other.IsGone,
            FirstId = one.FirstId > other.FirstId ? one.FirstId : other.FirstId,
        };

    // A current entry is never dropped: where two sides let in the last ones at the same time, there are a few more.
    private static IEnumerable<RegisteredReplica> Bound(List<RegisteredReplica> entries)
    {
        var current = entries.Count(static e => !e.Forgotten);
        return entries
            .OrderBy(static e => e.Forgotten)
            .ThenByDescending(static e => e, RegisteredReplica.ByAge)
            .Take(Math.Max(current, MaxEntries));
    }

    private byte[] Encode()
    {
        var to = new ByteWriter(HeadBytes + _entries.Sum(static e => SmallestEntryBytes + 10 + e.Name.Length));
        var version = Floor.Voters > 0 ? FormatVersion
            : Array.Exists(_entries, static e => e.KeepsVote || e.FirstId != ReplicaId.None) ? VersionWithoutFloor
            : Array.Exists(_entries, static e => e.IsForgottenByVote) ? VersionWithoutReservedVotes
            : FoundedMs != 0 ? VersionWithoutCutoffs
            : Array.Exists(_entries, static e => e.VoteChanges != (e.Complete ? 1 : 0)) ? VersionWithoutFoundingTime
            : VersionWithoutVotes;
        to.Byte(version);
        to.UInt64(Generation);
        if (version > VersionWithoutFoundingTime)
            to.Int64(FoundedMs);
        if (version > VersionWithoutFloor)
        {
            to.UInt16(Floor.Voters);
            to.Int64(Floor.Version);
        }
        to.UInt16(_entries.Length);
        foreach (var entry in _entries)
        {
            to.UInt64(entry.ReplicaId.Value);
            to.Incarnation(entry.Incarnation);
            to.UInt64(entry.Clock);
            to.UInt64(entry.Donor.Value);
            to.Byte(
                (byte)((entry.Durable ? DurableFlag : 0)
                    | (entry.Forgotten ? ForgottenFlag : 0)
                    | (entry.KeepsVote ? KeepsVoteFlag : 0)
                    | (entry.Complete ? CompleteFlag : 0)));
            if (version > VersionWithoutVotes)
                to.UInt16(entry.VoteChanges);
            to.ShortText(entry.Name);
            if (version > VersionWithoutCutoffs)
                to.Version(entry.Cutoff);
            if (version > VersionWithoutReservedVotes)
                to.UInt64(entry.FirstId.Value);
        }
        return to.ToArray();
    }
}

/// <summary>
/// Who may hold data, as the sender knows it: sent where a status shows that the receiver knows something else. If it
/// is lost, the next status shows it again.
/// </summary>
public sealed record RegistryUpdate(IncarnationId Replica, ReplicaRegistry Registry) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => Registry.SinceProtocol ?? base.SinceProtocol;
}
