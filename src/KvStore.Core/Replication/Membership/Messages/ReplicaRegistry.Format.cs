using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

// The bytes of a registry. All numbers are little-endian.
//
//   version     1   7
//   generation  8
//   founded     8   Unix milliseconds
//   floor      10   voters 2, version 8
//   count       2
//   entries         ordered by store, each with: store 8, incarnation id 8, clock 8, donor 8,
//                   flags 1 (1 durable, 2 forgotten, 4 complete, 8 keeps its vote),
//                   vote changes 2, name 1 + UTF-8, cutoff 16, first identity 8
//
// A registry is written in the oldest version that can express it, because release 0.8.0 hashes those bytes.
//
// * Version 6 has no floor.
// * Version 5 also has neither flag 8 nor first identities.
// * Version 4 also has no cutoffs.
// * Version 3 also has no founding time.
// * Version 2 also has no vote changes: every replica that has loaded votes, and no other.
// * Version 1 is only read, from older folders. It has neither a generation nor donors. All such registries count as
//   generation 1, and their entries as complete.
public sealed partial class ReplicaRegistry
{
    private const byte FormatVersion = 7;
    private const byte VersionWithoutFloor = 6;
    private const byte VersionWithoutReservedVotes = 5;
    private const byte VersionWithoutCutoffs = 4;
    private const byte VersionWithoutFoundingTime = 3;
    private const byte VersionWithoutVotes = 2;
    private const byte VersionWithoutGeneration = 1;
    private const byte DurableFlag = 1;
    private const byte ForgottenFlag = 2;
    private const byte CompleteFlag = 4;
    private const byte KeepsVoteFlag = 8;
    private const int HeadBytes = 19;
    private const int SmallestEntryBytes = 26;

    /// <summary>Reads the bytes of a registry.</summary>
    /// <exception cref="FormatException">They are not a valid registry.</exception>
    public static ReplicaRegistry Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "registry of replicas");
        var version = from.Byte();
        if (version is < VersionWithoutGeneration or > FormatVersion)
            throw from.Malformed($"version {version}");
        var generation = version > VersionWithoutGeneration ? from.UInt64() : GenerationWithoutDonors;
        var foundedMs = version > VersionWithoutFoundingTime ? from.Number() : 0;
        var floor = version > VersionWithoutFloor ? ReadFloor(ref from) : default;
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

    private static VoterFloor ReadFloor(ref ByteReader from)
    {
        var floor = new VoterFloor(from.UInt16(), from.Number());
        if (floor.Voters is 0 or > MaxEntries)
            throw from.Malformed($"a floor of {floor.Voters} voters");
        return floor;
    }

    private static RegisteredReplica ReadEntry(ref ByteReader from, byte version)
    {
        var (replica, incarnation, clock) = (new ReplicaId(from.UInt64()), from.Incarnation(), from.UInt64());
        var donor = new ReplicaId(version > VersionWithoutGeneration ? from.UInt64() : 0);
        int flags = from.Byte();
        if (version == VersionWithoutGeneration)
            flags |= CompleteFlag;
        var namesReplica = replica != ReplicaId.None && incarnation != IncarnationId.None;
        if (!namesReplica)
            throw from.Malformed("an entry that names no replica");
        if (!AreValid(flags, version))
            throw from.Malformed("an entry with invalid flags");
        var isComplete = (flags & CompleteFlag) != 0;
        var voteChanges = version > VersionWithoutVotes ? from.UInt16() : ImpliedVoteChanges(isComplete);
        return new RegisteredReplica(
            replica,
            from.ShortText(),
            incarnation,
            clock,
            donor,
            Durable: (flags & DurableFlag) != 0,
            Complete: isComplete,
            Forgotten: (flags & ForgottenFlag) != 0)
        {
            VoteChanges = voteChanges,
            Cutoff = version > VersionWithoutCutoffs ? new(from.UInt64(), from.Incarnation()) : default,
            FirstId = version > VersionWithoutReservedVotes ? new(from.UInt64()) : default,
            KeepsVote = (flags & KeepsVoteFlag) != 0,
        };
    }

    private static bool AreValid(int flags, byte version)
    {
        var allowed = DurableFlag | ForgottenFlag | CompleteFlag;
        // Only a forgotten replica can have a reserved vote.
        if (version > VersionWithoutReservedVotes && (flags & ForgottenFlag) != 0)
            allowed |= KeepsVoteFlag;
        return (flags & ~allowed) == 0;
    }

    // In a version without vote changes, a replica gets its vote when it has loaded.
    private static int ImpliedVoteChanges(bool isComplete) => isComplete ? 1 : 0;

    private byte[] Encode()
    {
        var to = new ByteWriter(HeadBytes + _entries.Sum(static e => SmallestEntryBytes + 10 + e.Name.Length));
        var version = OldestSufficientVersion();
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
            to.Byte(FlagsOf(entry));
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

    private byte OldestSufficientVersion()
    {
        if (Floor.Voters > 0)
            return FormatVersion;
        if (Array.Exists(_entries, static e => e.KeepsVote || e.FirstId != ReplicaId.None))
            return VersionWithoutFloor;
        if (Array.Exists(_entries, static e => e.IsForgottenByVote))
            return VersionWithoutReservedVotes;
        if (FoundedMs != 0)
            return VersionWithoutCutoffs;
        if (Array.Exists(_entries, static e => e.VoteChanges != ImpliedVoteChanges(e.Complete)))
            return VersionWithoutFoundingTime;
        return VersionWithoutVotes;
    }

    private static byte FlagsOf(RegisteredReplica entry)
    {
        byte flags = 0;
        if (entry.Durable)
            flags |= DurableFlag;
        if (entry.Forgotten)
            flags |= ForgottenFlag;
        if (entry.Complete)
            flags |= CompleteFlag;
        if (entry.KeepsVote)
            flags |= KeepsVoteFlag;
        return flags;
    }
}
