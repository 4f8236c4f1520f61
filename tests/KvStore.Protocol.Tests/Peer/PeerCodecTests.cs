using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Protocol.Peer;

namespace KvStore.Protocol.Tests.Peer;

public sealed class PeerCodecTests
{
    private static readonly VersionVector Vector =
        new([new(new(5), new OriginMark(50, 7)), new(new(3), new OriginMark(long.MaxValue, ulong.MaxValue))]);

    private static readonly WriteLimits Limits = new(12L << 30, EvictionPolicy.AllKeysLru, 1 << 16, 1 << 23);

    private static readonly PeerMessage[] Originals =
    [
        new Mutations(new(7), 100, 2, Records(2)),
        new Acknowledge(new(7), new(6), 5),
        new ReplicaStatus(new(7), "akka.tcp://kv@127.0.0.1:4053#-17", "nöde", Ready: true, 12, Vector)
        {
            Complete = true, ReplicaId = new(9), Synced = Vector, Collected = Vector, CollectedClock = 11, FinalExpiry = new(12, 10), Registry = 13, NowMs = 15, Gateway = "127.0.0.1:6100", StartedMs = 17, Open = [new(19), new(21)],
            Limits = Limits, HasTombstones = true, Unheard = [new(30)], Protocol = new(31, 14, 15, 16, 17),
            WallMs = 32, Generation = 33, Users = 34, MapEpoch = 35,
            Vote = new VoteState(23, IsDamaged: true)
            {
                Promised = new(24, new(25)), Undecided = new(26, new(27, new(28)), 29),
            },
        },
        new ReplicaStatus(new(7), "", "", Ready: false, 0, VersionVector.Empty),
        new BackfillRequest(new(1), new(2), 3),
        new BackfillEnd(new(1), new(2), 3, 4, 5),
        new DigestRequest(new(1), 2, DigestRequest.Root),
        new DigestRequest(new(1), 2, 63),
        new DigestReply(
            new(1),
            2,
            5,
            Flushed(new VersionStamp(6, new(7))),
            Vector,
            Digests(256)) { Collected = Vector, CollectedClock = 9, Suspects = [0, 1280, 16383] },
        new DigestReply(new(1), 2, DigestRequest.Root, FlushVersions.None, VersionVector.Empty, Digests(64)),
        new TransferRequest(new(1), 2, ulong.MaxValue, 63, Slots(3, 200)),
        new TransferRequest(new(1), 2, 3, 4, Slots(3)) { Step = TransferStep.News, Held = Vector },
        new TransferRequest(new(1), 2, 3, 4, Slots(3)) { Step = TransferStep.List, Seed = 5 },
        new TransferRequest(
            new(1),
            2,
            3,
            4,
            Slots(3)) { Step = TransferStep.Wanted, Seed = 5, Until = 6, Wanted = [7, ulong.MaxValue] },
        new DigestRequest(new(1), 2, 63) { Slots = Slots(0, 255) },
        new DigestReply(new(1), 2, 5, FlushVersions.None, VersionVector.Empty, Digests(2)) { Slots = Slots(0, 255) },
        new TransferChunk(
            new(1),
            2,
            3,
            8,
            4,
            More: false,
            5,
            FlushVersions.None,
            Vector,
            2,
            new byte[2 * ListedEntry.MinBytes]) { Step = TransferStep.List },
        new RepairInvite(new(3)),
        new TransferChunk(
            new(1),
            2,
            3,
            8,
            4,
            More: true,
            5,
            Flushed(new VersionStamp(6, new(7))),
            Vector,
            3,
            Records(3)) { Collected = Vector, CollectedClock = 9, Registry = 77, Suspects = [5] },
        new TransferRefused(new(1), 2),
        new UsersUpdate(
            new(1),
            DefinitionSet.Empty.With(DefinitionKind.User, 5, ("älice", "on ~a*"))
                .With(DefinitionKind.User, 6, ("bob", ""))),
        new Prepare(new(1), 2, new(3, new(4))),
        new Promise(new(1), 2, new(3, new(4)), Vector, Tail: null) { Beyond = Vector },
        new Promise(new(1), 2, new(3, new(4)), Vector, new Proposal(new(5, new(6)), new(new(7), 8, 2, Records(2)))),
        new Accept(new(1), 2, new(3, new(4)), 5, Vector, Entry: null) { Beyond = Vector },
        new Accept(new(1), 2, new(3, new(4)), 5, Vector, new Mutations(new(7), 8, 2, Records(2))),
        new Accepted(new(1), 2, new(3, new(4)), 5),
        new Accept(new(1), 2, new(3, new(4)), 5, Vector, Entry: null) { Omitted = new(6, new(3, new(4))) },
        new Promise(new(1), 2, new(3, new(4)), Vector, Tail: null) { Omitted = new(5, new(6, new(7))) },
        new TailRequest(new(1), 2, new(3, new(4)), 5),
        new TailEntry(new(1), 2, new(3, new(4)), new Mutations(new(7), 6, 2, Records(2))),
        new Outbid(new(1), 2, new(3, new(4))),
        new ValuesRequest(new(1), 2, 3, ["a"u8.ToArray(), "bc"u8.ToArray()]),
        new ValuesReply(new(1), 2, 3, 2, Records(2)),
        new Mutations(new(7), 100, 2, Records(2)) { Sender = new(8) },
        new RegistryUpdate(
            new(1),
            ReplicaRegistry.Begin(5)
                .With(
                    new(new(9), "nöde", new(8), 7, Donor: new(3), Durable: true, Complete: true, Forgotten: false)
                    {
                        VoteChanges = 1,
                    })
                .With(
                    new(
                        new(3),
                        "",
                        new(2),
                        1,
                        Donor: ReplicaId.None,
                        Durable: false,
                        Complete: false,
                        Forgotten: true))),
    ];

    private static readonly PeerMessage[] Newer =
    [
        new AcknowledgeRequest(new(7), new(8), 9),
        new CopyRequest(new(7), 9),
        new LogSyncRequest(new(7), new([new(new(8), new(9, Clock: 0))])),
        new LogSynced(new(7), new([new(new(8), new(9, Clock: 10))])),
        new EarlyMutations(new Mutations(new(7), 4, 1, new byte[] { 3, 1, 0, 0, 0, 0, 0, 0, 0 })),
        new CopyConfirmation(new(7), new(8), 9),
        new DigestReply(new(1), 2, DigestRequest.Root, FlushedDatabases, Vector, Digests(64)) { Suspects = [5] },
        new TransferChunk(new(1), 2, 3, 8, 4, More: true, 5, FlushedDatabases, Vector, 3, Records(3)),
        new StillBusy(new(1)),
        new DataSize(new(1), Bytes: 300_000_000, HasStopped: true),
        new RelayedStatus(new(1), new ReplicaStatus(new(2), "m", "n2", true, 3, VersionVector.Empty)),
        new DiskReport(new(1), DiskCondition.Lagging, DelayMs: 1_700, IsStuck: true),
        new LongScript(new(1), 2, HasEnded: true, 3, [[4], [5, 6]]),
        new ReachReport(
            new(1), new(2), 3, 4, 5, new(HealthState.Healthy, true, new(6, 7, 8, 9), 10, new(11)), [new(12)]),
        new ReachReport(new(1), new(2), 3, 4, 5, default, [])
        {
            Verdict = new(true, false, 6, 7, 8, 9, 10, true) { DiskLeftBytes = 11, HoleBytes = 12 },
        },
        new DiskReport(new(1), DiskCondition.Short, DelayMs: 2, IsStuck: false),
        new Marker(new(1), 2, IsEcho: true),
        new MessagePart(new(1), 2, (byte)'M', TotalBytes: 9, Offset: 3, new byte[] { 4, 5 }),
        new WindowProbe(new(1), 2, IsEcho: true),
        new Decided(new(1), Registry: 2, new(3, new(4)), Number: 5, VersionVector.Empty),
        new ReadQuestion(new(1), Registry: 2, Number: 3),
        new ReadAnswer(new(1), Registry: 2, new(3, new(4)), Asker: new(5), Number: 6, Votes: true, Position: null),
        new ReadAnswer(
            new(1), Registry: 2, new(3, new(4)), Asker: new(5), Number: 6, Votes: false,
            new(new([new(new(7), new(8, 0))]), new(9, 10), new([new(new(7), new(6, 11))]), 12, 13, HoldsReads: true)),
        new RemovalRequest(new(1)),
        new RemovalReport(new(1), RemovalStep.Writes, "n2"),
        new KillScript(new(1), 2),
        new RegistryUpdate(new(1), ReplicaRegistry.Begin(5).WithFloor(new VoterFloor(Voters: 3, Version: 4))),
        new TermHistory(new(1), [new(2, 3), new(4, 5)]),
        new ForkNotice(new(1), new(2), Number: 3),
        new KeysRead([[1, 2], []]),
        new KeysRestored([new([1], new(2, new(3)), new(4, null)), new([], new(5, new(6)), new(null, 255))]),
        new UsersUpdate(new(1), DefinitionSet.Empty.With(DefinitionKind.Index, 2, ("i", "x\xff"))),
        new DefinitionsQuestion(new(1), Registry: 2, Number: 3, Definitions: 4),
        new DefinitionsStored(new(1), Registry: 2, Number: 3),
        new ForgetVote(new(1), Registry: 2, [new(3), new(4)]),
        new RegistryUpdate(
            new(1),
            ReplicaRegistry.Begin(5, foundedMs: 6).With(
                new(new(9), "n", new(8), 7, new(3), true, true, Forgotten: true) { Cutoff = new(4, new(8)) })),
        new ReplicaStatus(new(7), "", "", Ready: true, 0, Vector) { Leader = new(1, new(2), 3, true, false) },
        new LeaderMove(new(9)),
        new ClientLoad(new(9), 50_000),
        new CommitQuestion(new(7), new(8, new(9)), 10),
        new CommitAnswer(new(7), new(8, new(9)), 10, Registry: 11),
        new PublishedMark(new(6), new(7), IsOfGroup: true, 8, 9, 10, 11),
        new PublishedReceipt(new(7), 8, 9, HasGap: true),
        new KeptRequest(new(7), 8),
        new KeptSessions(new(7), 8, new([new(new(9), new(10, 11))]), new byte[] { 12, 13 }),
    ];

    private static readonly PeerMessage[] OfVersion7 =
        [new GenerationClaim(new(7), new GenerationStanding(8, FoundedMs: 9, Nodes: 3, Voters: 5, true, Replaces: 10))];

    private static readonly PeerMessage[] OfServices =
    [
        new PublishedBatch(new(7), 8, Vector, default) { Dependencies = Vector },
        new Mutations(new(7), 100, 2, Records(2)) { Dependencies = Vector },
        new NamedMutations(new Mutations(new(7), 100, 2, Records(2)), [new(4, "incrby", 3, "key"u8.ToArray())]),
        new SharedUpdate(new(1), new(2), 3, 4, 5, 6, [new(SharedKind.Script, [7], 8, "return 1"u8.ToArray())]),
    ];

    private static readonly SlotMap Moving = new()
    {
        Lineage = 1,
        Epoch = 2,
        Acceptors = [new(3)],
        Pins = new([new(1, 2, "q:\xff", "g2")]),
        Groups =
        [
            new("g1", KeyRegion.Of(1, static _ => RangeSet.All), new RangeSet(ulong.MaxValue - 1)),
            new("g2", default, KeyRegion.Of(1, RangeSet.All).With(RangeSet.Of(0))),
        ],
        Move = new(2, "g1", "g2", KeyRegion.Of(1, RangeSet.All), new(4), new(5), MovePhase.Fenced),
    };

    private static readonly PeerMessage[] OfGroups =
    [
        new NodeHeartbeat(new(1), 2, "m", "name", "g2") { Zone = "z", Move = new(3, MoveStage.Refused, Error: "why") },
        new NodeHeartbeat(new(1), 2, "m", "name", "g2")
        {
            Databases = [new() { Database = 1, Keys = 3, Expiring = 1 }],
        },
        new NodeHeartbeat(new(1), 2, "m", "name", "g2")
        {
            Databases = [new() { Database = 1, Keys = 3 }, new() { Database = 1023, Keys = 4, Expiring = 2 }],
            Crossings = [new(16, "q:", "rename", "q:a")],
        },
        new NodeHeartbeat(new(1), 2, "m", "name", "g2")
        {
            Protocol = new(3, 14, 15, 16, 17), ReplicaId = new(4), Gateway = "h:1", Traits = NodeTraits.Voter,
            Lineage = 5, Epoch = 6, Registered = 7, Missing = "n2", Keys = 8, StrayKeys = 9, Generation = 10,
            NowMs = 11, WallMs = 12, MemoryBytes = 13, MemoryLimitBytes = 18, Users = 19,
        },
        new NodeHeartbeat(new(1), 2, "m", "name", "g2") { HasColdTier = true, ColdBytes = 3 },
        new MapRequest(new(1)),
        new MapUpdate(new(1), Moving),
        new MapUpdate(new(1), Moving) { Definitions = DefinitionSet.Empty.With(DefinitionKind.User, 2, ("ann", "on")) },
        new MapProposal(1, 2, new(3, new(4)), Moving),
        new MapAnswer(new(1), new(2, new(3, new(4)), new(3, new(4)), Moving)) { HasLostVotes = true },
        new PlanRequest(new(1), 2, Moving.Groups, 3) { Pins = Moving.Pins },
        new NodeHeartbeat(new(1), 2, "m", "name", "g2") { PinnedKeys = [4], Crossings = [new(1, "q:", "eval", "q:a")] },
        new SyncRequest(Vector),
        new SlotChunk(1, 2, 3, IsLast: true, default),
        new SlotChunkAck(1, 2),
        new SlotChunk(1, 2, 3, IsLast: false, MovedRecordTests.Run(count: 1)),
        new SlotChunk(1, 2, 3, IsLast: false, MovedRecordTests.Deadline(9)),
        new MoveHold(1, HoldsAll: true, [2, 3]),
        new LinkSegment(new(new(1), new(2), 3, IsFromCaller: true), 4, 5, 6, new byte[] { 7, 8 }),
        new LinkReset(new(new(1), new(2), 3, IsFromCaller: false)),
    ];

    private static readonly IndexUpdate OneIndex =
        new(new(1), Lineage: 2, DefinitionSet.Empty.With(DefinitionKind.Index, 3, ("i", "x\xff")).IndexTree);

    private static readonly PeerMessage[] OfIndexes =
    [
        OneIndex,
        new IndexRequest(new(1), [new(2, 3)]) { Number = 4 },
        new IndexAnswer(OneIndex, [new(4, 5)], IsServing: true) { Number = 6 },
        new UsersUpdate(new(1), DefinitionSet.Empty.Split().With(DefinitionKind.User, 2, ("ann", "on"))),
    ];

    /// <summary>At least one of each kind. Their bytes are golden, so add new samples and change none.</summary>
    internal static PeerMessage[] Samples =>
        [.. Originals, .. Newer, .. OfVersion7, .. OfServices, .. OfGroups, .. OfIndexes];

    public static TheoryData<PeerMessage> Messages() => new(Samples);

    [Theory]
    [MemberData(nameof(Messages))]
    public void A_message_reads_back_as_it_was_written_and_is_refused_when_cut_or_extended(PeerMessage message)
    {
        var bytes = PeerCodec.Encode(message);
        var manifest = PeerCodec.Manifest(message);
        PeerCodec.Encode(PeerCodec.Decode(bytes, manifest)).ShouldBe(bytes);
        PeerCodec.Decode(bytes, manifest).GetType().ShouldBe(message.GetType());
        // These cuts leave a valid message: a report of release 0.8.0, or a chunk without its one record.
        int[] validCuts = message switch
        {
            ReachReport => [bytes.Length - 16, bytes.Length - 41],
            SlotChunk chunk => [bytes.Length - chunk.Records.Length],
            _ => [],
        };
        foreach (var cut in Enumerable.Range(0, bytes.Length).Except(validCuts))
            Should.Throw<FormatException>(() => PeerCodec.Decode(bytes[..cut], manifest));
        Should.Throw<FormatException>(() => PeerCodec.Decode([.. bytes, 0], manifest));
        Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, " "));
        foreach (var version in (byte[])[13, ProtocolVersion.Newest + 1])
        {
            bytes[0] = version;
            Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, manifest)).Message.ShouldContain(
                $"version {version}");
        }
    }

    [Fact]
    public void A_status_carries_the_limits_of_its_sender_and_no_policy_that_there_is_not()
    {
        var bytes = PeerCodec.Encode(
            new ReplicaStatus(new(7), "", "", Ready: true, 0, VersionVector.Empty) { Limits = Limits });
        PeerCodec.Decode(bytes, "S").ShouldBeOfType<ReplicaStatus>().Limits.ShouldBe(Limits);
        const int LeaderViewBytes = 26;
        bytes[^((3 * sizeof(long)) + sizeof(int) + LeaderViewBytes + (2 * sizeof(int)) + 1)] = 200;
        Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, "S")).Message.ShouldContain("eviction");
    }

    [Fact]
    public void A_status_ends_with_its_boundaries_also_when_it_is_relayed()
    {
        var boundary = new Boundary(new(1), 2, BoundaryPhase.Recorded, new(3, 4), 5) { Witnesses = [new(6)] };
        var status = new ReplicaStatus(new(7), "", "", Ready: true, 0, Vector) { Boundaries = [boundary] };
        var relayed = new RelayedStatus(new(8), status);

        var read = (RelayedStatus)PeerCodec.Decode(PeerCodec.Encode(relayed), PeerCodec.Manifest(relayed));

        read.Status.Boundaries.ShouldHaveSingleItem().Witnesses.ShouldBe(boundary.Witnesses);
        (read.Status.Boundaries[0] with { Witnesses = boundary.Witnesses }).ShouldBe(boundary);
    }

    [Fact]
    public void A_time_that_no_clock_has_is_refused_wherever_it_stands()
    {
        var never = new VersionStamp(HybridClock.Limit, new(7));
        var registered = new RegisteredReplica(
            new(9), "n1", new(8), ulong.MaxValue, Donor: new(3), Durable: true, Complete: true, Forgotten: false);
        var buffer = new byte[100];
        var length = new EntryRecord(RecordKind.Value, never, default, 0, "key"u8, "value"u8).Write(buffer, new(7));
        PeerMessage[] messages =
        [
            new RegistryUpdate(new(1), ReplicaRegistry.Begin(5).With(registered)),
            new Mutations(new(7), 1, 1, buffer.AsMemory(0, length)),
            new ReplicaStatus(new(7), "", "", Ready: true, 0, VersionVector.Empty) { CollectedClock = ulong.MaxValue },
            new Prepare(new(1), 2, never),
            new Accept(new(1), 2, default, 3, Vector, new Mutations(new(7), 1, 1, buffer.AsMemory(0, length))),
            new DigestReply(new(1), 2, DigestRequest.Root, Flushed(never), VersionVector.Empty, Digests(64)),
        ];
        foreach (var message in messages)
        {
            var bytes = PeerCodec.Encode(message);
            Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, PeerCodec.Manifest(message))).Message
                .ShouldContain("a century ahead");
        }
    }

    [Fact]
    public void A_time_that_is_taken_today_may_be_too_far_ahead_for_a_clock_that_is_behind()
    {
        var limit = HybridClock.LimitAt(0);
        PeerMessage[] messages =
        [
            new ReplicaStatus(new(7), "", "", Ready: true, 0, VersionVector.Empty) { CollectedClock = limit },
            new ReplicaStatus(new(7), "", "", Ready: true, 0, new VersionVector([new(new(7), new(1, limit))])),
        ];
        foreach (var message in messages)
        {
            var bytes = PeerCodec.Encode(message);
            PeerCodec.Decode(bytes, PeerCodec.Manifest(message), limit + 1).ShouldNotBeNull();
            Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, PeerCodec.Manifest(message), limit)).Message
                .ShouldContain("a century ahead");
        }
    }

    [Trait("Category", FuzzRuns.Category)]
    [Fact]
    public void Any_bytes_are_a_message_or_one_kind_of_error()
    {
        var random = new Random(TestSeed.Value);
        var survived = 0;
        for (var i = 0; i < FuzzRuns.Of(200_000); i++)
        {
            var message = Originals[random.Next(Originals.Length)];
            var bytes = PeerCodec.Encode(message);
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                bytes[random.Next(1, bytes.Length)] = (byte)random.Next(256);
            try
            {
                PeerCodec.Decode(bytes, PeerCodec.Manifest(message));
                survived++;
            }
            catch (FormatException)
            {
            }
        }
        survived.ShouldBeGreaterThan(FuzzRuns.Of(1_000));
    }

    private static UInt128[] Digests(int count) =>
        [.. Enumerable.Range(0, count).Select(static i => UInt128.MaxValue / (uint)(i + 1))];

    private static SlotSet Slots(params int[] slots)
    {
        var set = new SlotSet();
        foreach (var slot in slots)
            set.Add(slot);
        return set;
    }

    private static byte[] Records(int count)
    {
        var bytes = new byte[1_000];
        var at = 0;
        for (var i = 0; i < count; i++)
            at += new EntryRecord(RecordKind.Value, new VersionStamp(9, new(8)), default, i, "key"u8, "value"u8)
                .Write(bytes.AsSpan(at), new(7));
        return bytes[..at];
    }

    private static FlushVersions FlushedDatabases =>
        FlushVersions.From([new(new(6, new(7))), new(new(8, new(9)), Database: 0), new(new(10, new(7)), 1_000)]);

    private static FlushVersions Flushed(VersionStamp version) => FlushVersions.From([new(version)]);
}
