using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>What a replica says of itself, and the registries that all share.</summary>
internal static class StatusFormats
{
    private const int FixedBytes = 348;
    private const int Utf8BytesOfChar = 3;
    private const int RestoredBytes = (2 * sizeof(int)) + (3 * sizeof(long));

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, ReplicaStatus>((byte)'S', Write, ReadStatus, SizeOf),
        new ByteFormat<PeerMessage, RelayedStatus>(
            (byte)'~', Write, static (ref from) => new(from.Incarnation(), ReadStatus(ref from)),
            static m => sizeof(ulong) + SizeOf(m.Status)),
        new ByteFormat<PeerMessage, RegistryUpdate>(
            (byte)'U', Write, ReadReplicas, static m => sizeof(ulong) + m.Registry.Bytes.Length),
        new ByteFormat<PeerMessage, UsersUpdate>(
            (byte)'O',
            Write,
            static (ref from) => new(from.Incarnation(), DefinitionSet.Decode(from.Rest())),
            static m => sizeof(ulong) + m.Definitions.Bytes.Length),
        new ByteFormat<PeerMessage, ForgetVote>(
            (byte)'F', Write, ReadForgetVote, static m => FixedBytes + (m.Absent.Count * sizeof(ulong))),
        new ByteFormat<PeerMessage, RemovalRequest>(
            (byte)'-', static (to, m) => to.Incarnation(m.Target), static (ref from) => new(from.Incarnation()),
            static _ => sizeof(ulong)),
        new ByteFormat<PeerMessage, RemovalReport>(
            (byte)'%', Write, ReadRemoval, static m => FixedBytes + (m.Detail.Length * Utf8BytesOfChar)),
        new ByteFormat<PeerMessage, KeysRead>(
            (byte)'r', Write, ReadKeys, static m => m.Keys.Sum(static key => sizeof(int) + key.Length) + sizeof(int)),
        new ByteFormat<PeerMessage, KeysRestored>(
            (byte)'K', Write, ReadRestored,
            static m => m.Keys.Sum(static k => RestoredBytes + k.Key.Length) + sizeof(int)),
        new ByteFormat<PeerMessage, DataSize>(
            (byte)'$',
            static (to, m) =>
            {
                to.Incarnation(m.Replica);
                to.Int64(m.Bytes);
                to.Flag(m.HasStopped);
            },
            static (ref from) => new(from.Incarnation(), from.Number(), from.Flag())),
        new ByteFormat<PeerMessage, GenerationClaim>((byte)'g', Write, ReadClaim, static _ => FixedBytes),
        new ByteFormat<PeerMessage, TermHistory>((byte)'^', Write, ReadTerms),
        new ByteFormat<PeerMessage, ForkNotice>(
            (byte)'Y',
            Write,
            static (ref from) => new(new(from.UInt64()), new(from.UInt64()), from.Number()),
            static _ => FixedBytes),
    ];

    private static int SizeOf(ReplicaStatus status) =>
        FixedBytes
            + ((status.Member.Length + status.Name.Length + status.Gateway.Length) * Utf8BytesOfChar)
            + ((status.Applied.Count + status.Synced.Count + status.Collected.Count)
                * ReplicationFields.VectorEntryBytes)
            + ((status.Open.Count + status.Unheard.Count) * sizeof(ulong))
            + status.Boundaries.Sum(static b => BoundariesItem.BoundaryBytes + (b.Witnesses.Count * sizeof(ulong)))
            + (status.Term?.Size ?? 0);

    private static void Write(ByteWriter to, RelayedStatus relayed)
    {
        to.Incarnation(relayed.Replica);
        Write(to, relayed.Status);
    }

    private static void Write(ByteWriter to, ReplicaStatus status)
    {
        to.Incarnation(status.Replica);
        to.Text(status.Member);
        to.Text(status.Name);
        to.Flag(status.Ready);
        to.Int64(status.Entries);
        to.Vector(status.Applied);
        to.Flag(status.Complete);
        to.Protocol(status.Protocol);
        to.Flag(status.HasTombstones);
        to.UInt64(status.ReplicaId.Value);
        to.Vector(status.Synced);
        to.Vector(status.Collected);
        to.UInt64(status.CollectedClock);
        to.UInt64(status.Registry);
        to.Int64(status.NowMs);
        to.Int64(status.WallMs);
        to.Text(status.Gateway);
        to.Int64(status.StartedMs);
        to.Incarnations(status.Open);
        to.UInt64(status.Generation);
        to.UInt64(status.Users);
        Write(to, status.Vote);
        Write(to, status.Limits);
        to.Int64(status.Leader.Sequence);
        to.Incarnation(status.Leader.Leader);
        to.Int64(status.Leader.Claim);
        to.Flag(status.Leader.IsActive);
        to.Flag(status.Leader.IsEligible);
        to.Incarnations(status.Unheard);
        to.Int64(status.MapEpoch);
        to.Bound(status.FinalExpiry);
        var hasTermFields = status.IsInDoubt || status.Term is not null;
        if (status.Boundaries.Count > 0 || hasTermFields)
            BoundariesItem.WriteFields(to, status.Boundaries);
        if (hasTermFields)
            to.Flag(status.IsInDoubt);
        status.Term?.Write(to);
    }

    private static ReplicaStatus ReadStatus(ref ByteReader from) =>
        new(from.Incarnation(), from.Text(), from.Text(), from.Flag(), from.Number(), from.Vector())
        {
            Complete = from.Flag(),
            Protocol = from.Protocol(),
            HasTombstones = from.Flag(),
            ReplicaId = new ReplicaId(from.UInt64()),
            Synced = from.Vector(),
            Collected = from.Vector(),
            CollectedClock = from.Clock(),
            Registry = from.UInt64(),
            NowMs = from.Number(),
            WallMs = from.Number(),
            Gateway = from.Text(),
            StartedMs = from.Number(),
            Open = from.Incarnations(),
            Generation = from.UInt64(),
            Users = from.UInt64(),
            Vote = ReadVote(ref from),
            Limits = ReadLimits(ref from),
            Leader = new LeaderView(from.Number(), from.Incarnation(), from.Number(), from.Flag(), from.Flag()),
            Unheard = from.Incarnations(),
            MapEpoch = from.Number(),
            FinalExpiry = from.Bound(),
            Boundaries = from.IsEmpty ? [] : BoundariesItem.ReadFields(ref from),
            IsInDoubt = !from.IsEmpty && from.Flag(),
            Term = from.IsEmpty ? null : TermRecord.Read(ref from),
        };

    private static void Write(ByteWriter to, ForgetVote vote)
    {
        to.Incarnation(vote.Replica);
        to.UInt64(vote.Registry);
        to.Int32(vote.Absent.Count);
        foreach (var replica in vote.Absent)
            to.UInt64(replica.Value);
    }

    private static ForgetVote ReadForgetVote(ref ByteReader from)
    {
        var (voter, registry, absent) = (from.Incarnation(), from.UInt64(), new ReplicaId[from.Count(sizeof(ulong))]);
        foreach (ref var replica in absent.AsSpan())
            replica = new(from.UInt64());
        return new ForgetVote(voter, registry, absent);
    }

    private static void Write(ByteWriter to, RemovalReport report)
    {
        to.Incarnation(report.Replica);
        to.Byte((byte)report.Step);
        to.Text(report.Detail);
    }

    private static RemovalReport ReadRemoval(ref ByteReader from)
    {
        var report = new RemovalReport(from.Incarnation(), (RemovalStep)from.Byte(), from.Text());
        return Enum.IsDefined(report.Step) ? report : throw from.Malformed("an unknown step of a removal");
    }

    private static void Write(ByteWriter to, KeysRead read)
    {
        to.Int32(read.Keys.Count);
        foreach (var key in read.Keys)
            to.Block(key);
    }

    private static KeysRead ReadKeys(ref ByteReader from)
    {
        var keys = new byte[from.Count(sizeof(int))][];
        foreach (ref var key in keys.AsSpan())
            key = from.Block().ToArray();
        return new KeysRead(keys);
    }

    // count, { key, version, idle seconds (8 bytes), frequency (4) }; -1 for what is unknown
    private static void Write(ByteWriter to, KeysRestored message)
    {
        to.Int32(message.Keys.Count);
        foreach (var (key, version, use) in message.Keys)
        {
            to.Block(key);
            to.Version(version);
            to.Int64(use.IdleSeconds ?? -1);
            to.Int32(use.Frequency ?? -1);
        }
    }

    private static KeysRestored ReadRestored(ref ByteReader from)
    {
        var keys = new RestoredKey[from.Count(RestoredBytes)];
        foreach (ref var restored in keys.AsSpan())
        {
            var (key, version) = (from.Block().ToArray(), from.Stamp());
            var (seconds, frequency) = (from.Int64(), from.Int32());
            if (seconds < -1 || frequency is < -1 or > byte.MaxValue)
                throw from.Malformed("an idle time or a frequency is out of range");
            restored = new(key, version, new(seconds < 0 ? null : seconds, frequency < 0 ? null : (byte)frequency));
        }
        return new KeysRestored(keys);
    }

    private static void Write(ByteWriter to, WriteLimits limits)
    {
        to.Int64(limits.MemoryBytes);
        to.Byte((byte)limits.Eviction);
        to.Int32(limits.KeyBytes);
        to.Int32(limits.ValueBytes);
    }

    private static WriteLimits ReadLimits(ref ByteReader from)
    {
        var (memory, eviction, key, value) =
            (from.Number(), (EvictionPolicy)from.Byte(), from.Int32(), from.Int32());
        return Enum.IsDefined(eviction) && key >= 0 && value >= 0
            ? new WriteLimits(memory, eviction, key, value)
            : throw from.Malformed("a negative limit or an unknown eviction policy");
    }

    private static void Write(ByteWriter to, RegistryUpdate message)
    {
        to.Incarnation(message.Replica);
        to.Rest(message.Registry.Bytes.Span);
    }

    private static RegistryUpdate ReadReplicas(ref ByteReader from)
    {
        var message = new RegistryUpdate(from.Incarnation(), ReplicaRegistry.Decode(from.Rest()));
        foreach (var entry in message.Registry.Entries)
        {
            if (entry.Clock >= from.ClockLimit)
                throw from.Malformed("a registration at a time more than a century ahead of this node's clock");
        }
        return message;
    }

    // replica 8, count 2, and for each: number 8, clock 8
    private static void Write(ByteWriter to, TermHistory history)
    {
        to.Incarnation(history.Replica);
        to.UInt16(history.Starts.Length);
        foreach (var start in history.Starts)
        {
            to.Int64(start.Number);
            to.UInt64(start.Clock);
        }
    }

    private static TermHistory ReadTerms(ref ByteReader from)
    {
        var history = new TermHistory(from.Incarnation(), new OriginMark[from.ShortCount(2 * sizeof(long))]);
        for (var i = 0; i < history.Starts.Length; i++)
            history.Starts[i] = new(from.Number(), from.UInt64());
        return history;
    }

    private static void Write(ByteWriter to, ForkNotice notice)
    {
        to.UInt64(notice.Replica.Value);
        to.UInt64(notice.Abandoned.Value);
        to.Int64(notice.Number);
    }

    private static void Write(ByteWriter to, GenerationClaim claim)
    {
        var standing = claim.Standing;
        to.Incarnation(claim.Replica);
        to.UInt64(standing.Generation);
        to.Int64(standing.FoundedMs);
        to.Int32(standing.Nodes);
        to.Int32(standing.Voters);
        to.Flag(standing.IsWritten);
        to.UInt64(standing.Replaces);
    }

    private static GenerationClaim ReadClaim(ref ByteReader from) => new(
        from.Incarnation(),
        new GenerationStanding(from.UInt64(), from.Number(), from.Int32(), from.Int32(), from.Flag(), from.UInt64()));

    private static void Write(ByteWriter to, UsersUpdate message)
    {
        to.Incarnation(message.Replica);
        to.Rest(message.Definitions.Bytes.Span);
    }

    private static void Write(ByteWriter to, VoteState vote)
    {
        to.UInt64(vote.Epoch);
        to.Flag(vote.IsDamaged);
        to.Version(vote.Promised);
        to.Int64(vote.Undecided.Number);
        to.Version(vote.Undecided.Term);
        to.UInt64(vote.Undecided.Clock);
    }

    private static VoteState ReadVote(ref ByteReader from) => new(from.UInt64(), from.Flag())
    {
        Promised = from.Stamp(),
        Undecided = new UndecidedEntry(from.Number(), from.Stamp(), from.Clock()),
    };
}
