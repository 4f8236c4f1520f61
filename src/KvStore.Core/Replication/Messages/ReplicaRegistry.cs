using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>One replica that may hold data, whether it is in the cluster now or not.</summary>
/// <param name="ReplicaId">The identity of its data; one that gives up its contents goes on under another.</param>
/// <param name="Name">Its <c>kv.node.name</c>.</param>
/// <param name="Incarnation">Its current process, which is the origin of what it accepts.</param>
/// <param name="Clock">When the entry was written, as a hybrid clock: the last one of a store wins.</param>
/// <param name="Donor">The store from which it loaded, which knew it by then; 0 for the one with which the generation
/// began.</param>
/// <param name="Durable">Its data outlives its process.</param>
/// <param name="Complete">It has loaded; one that has not has accepted nothing yet.</param>
/// <param name="Forgotten">It holds nothing that counts any more. Final: no later entry of the store takes it
/// back.</param>
public sealed record RegisteredReplica(
    ReplicaId ReplicaId,
    string Name,
    IncarnationId Incarnation,
    ulong Clock,
    ReplicaId Donor,
    bool Durable,
    bool Complete,
    bool Forgotten)
{
    /// <summary>
    /// How often it was given the vote or lost it: it votes while this is odd. It only grows, so the later of two
    /// entries is known whoever has written them.
    /// </summary>
    public int VoteChanges { get; init; }

    /// <summary>Whether levels above one ask it.</summary>
    public bool Votes => VoteChanges % 2 != 0;

    /// <summary>If the voters forgot it: its process then, and the clock up to which they had its writes.</summary>
    public VersionStamp Cutoff { get; init; }

    /// <summary>Whether a majority of the voters forgot it, and not an operator.</summary>
    public bool IsForgottenByVote => Cutoff != VersionStamp.None;

    // Every field takes part, so that two replicas that see unlike entries of one clock choose the same.
    internal static readonly Comparer<RegisteredReplica> ByAge = Comparer<RegisteredReplica>.Create(static (a, b) =>
    {
        var order = (a.Clock, a.Incarnation, a.ReplicaId, a.Donor, a.Complete, a.Durable)
            .CompareTo((b.Clock, b.Incarnation, b.ReplicaId, b.Donor, b.Complete, b.Durable));
        return order != 0 ? order : string.CompareOrdinal(a.Name, b.Name);
    });
}

/// <summary>
/// Who may hold data: the replicas that deletions must have reached before they are forgotten about. A two-phase set
/// that only grows: the same whatever the order in which changes arrive, never shrunk by silence, and what was
/// forgotten stays so. Immutable. Its bytes:
/// <code>
///   version     1   5
///   generation  8   little-endian like all below
///   founded     8   Unix milliseconds
///   count       2
/// entry store 8, incarnation id 8, clock 8, donor 8, flags 1 (1 durable, 2 forgotten, 4 complete), vote changes 2,
/// name 1 + UTF-8, cutoff 16; ordered by store
/// </code>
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

    private const byte FormatVersion = 5;
    private const byte VersionWithoutCutoffs = 4;
    private const byte VersionWithoutFoundingTime = 3;
    private const byte VersionWithoutVotes = 2;
    private const byte VersionWithoutGeneration = 1;
    private const ulong GenerationWithoutDonors = 1;
    private const byte DurableFlag = 1;
    private const byte ForgottenFlag = 2;
    private const byte CompleteFlag = 4;
    private const int HeadBytes = 19;
    private const int SmallestEntryBytes = 26;
    private const ulong HashSeed = 0x5851f42d4c957f2d;

    /// <summary>Knows no replica.</summary>
    public static readonly ReplicaRegistry Empty = new(0, 0, []);

    private readonly RegisteredReplica[] _entries;
    private readonly Dictionary<ReplicaId, RegisteredReplica> _byReplica;
    private readonly Dictionary<IncarnationId, RegisteredReplica> _byIncarnation = [];
    private readonly byte[] _bytes;

    private ReplicaRegistry(ulong generation, long foundedMs, IEnumerable<RegisteredReplica> entries)
    {
        Generation = generation;
        FoundedMs = foundedMs;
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

    /// <summary>Whether every replica but the founder has a donor: false where it grew from version 1.</summary>
    public bool NamesDonors => Generation != GenerationWithoutDonors;

    /// <summary>Equal on two replicas exactly when their registries are.</summary>
    public ulong Hash { get; }

    /// <summary>All, forgotten ones included, ordered by store.</summary>
    public IReadOnlyList<RegisteredReplica> Entries => _entries;

    /// <summary>Those that deletions wait for.</summary>
    public IEnumerable<RegisteredReplica> Current => _entries.Where(static e => !e.Forgotten);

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
    public static ReplicaRegistry Begin(ulong generation, long foundedMs = 0) => new(generation, foundedMs, []);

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
            : Merge(Math.Max(Generation, other.Generation), Math.Max(FoundedMs, other.FoundedMs), other.Entries);
    }

    /// <summary>With one entry added or changed.</summary>
    public ReplicaRegistry With(RegisteredReplica entry) => Merge(Generation, FoundedMs, [entry]);

    /// <summary>With a store marked as forgotten; the same where it is unknown.</summary>
    public ReplicaRegistry Forget(ReplicaId replicaId) =>
        Find(replicaId) is { } entry ? With(entry with { Forgotten = true }) : this;

    /// <summary>With no time that no clock has: the replica that registers next is later.</summary>
    public ReplicaRegistry WithPossibleClocks() =>
        _entries.All(static e => e.Clock < HybridClock.Limit)
            ? this
            : new(
                Generation,
                FoundedMs,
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
        var entries = new RegisteredReplica[from.ShortCount(SmallestEntryBytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = ReadEntry(ref from, version);
            if (i > 0 && entries[i].ReplicaId <= entries[i - 1].ReplicaId)
                throw from.Malformed("entries out of order");
        }
        from.End();
        return new ReplicaRegistry(generation, foundedMs, entries);
    }

    private static RegisteredReplica ReadEntry(ref ByteReader from, byte version)
    {
        var hasGeneration = version > VersionWithoutGeneration;
        var (replica, incarnation, clock) = (new ReplicaId(from.UInt64()), from.Incarnation(), from.UInt64());
        var donor = new ReplicaId(hasGeneration ? from.UInt64() : 0);
        var flags = from.Byte() | (hasGeneration ? 0 : CompleteFlag);
        if (flags > (DurableFlag | ForgottenFlag | CompleteFlag)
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
        var merged = new ReplicaRegistry(generation, foundedMs, Bound(byReplica.Values));
        return merged.Hash == Hash ? this : merged;
    }

    private static RegisteredReplica Later(RegisteredReplica one, RegisteredReplica other) =>
        (RegisteredReplica.ByAge.Compare(one, other) < 0 ? other : one) with
        {
            Forgotten = one.Forgotten || other.Forgotten,
            Cutoff = one.Cutoff > other.Cutoff ? one.Cutoff : other.Cutoff,
            VoteChanges = Math.Max(one.VoteChanges, other.VoteChanges),
        };

    // A current entry is never dropped: where two sides let in the last ones at the same time, there are a few more.
    private static IEnumerable<RegisteredReplica> Bound(IReadOnlyCollection<RegisteredReplica> entries)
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
        var version = Array.Exists(_entries, static e => e.IsForgottenByVote) ? FormatVersion
            : FoundedMs != 0 ? VersionWithoutCutoffs
            : Array.Exists(_entries, static e => e.VoteChanges != (e.Complete ? 1 : 0)) ? VersionWithoutFoundingTime
            : VersionWithoutVotes;
        to.Byte(version);
        to.UInt64(Generation);
        if (version > VersionWithoutFoundingTime)
            to.Int64(FoundedMs);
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
                    | (entry.Complete ? CompleteFlag : 0)));
            if (version > VersionWithoutVotes)
                to.UInt16(entry.VoteChanges);
            to.ShortText(entry.Name);
            if (version > VersionWithoutCutoffs)
                to.Version(entry.Cutoff);
        }
        return to.ToArray();
    }
}
