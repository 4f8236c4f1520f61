using System.Runtime.InteropServices;
using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>The leader patches the document "k", while something takes its base away.</summary>
public sealed class PatchTests : IDisposable
{
    private static readonly byte[] Name = DocumentStore.NameOf("k"u8);

    private readonly ConsensusStage _stage = ConsensusStage.WithTerm();

    public PatchTests()
    {
        Cluster.Turn(_stage.N1, static r => Set(r, "base"));
        Cluster.Run(2_000);
    }

    public static TheoryData<string> Losses => ["overwrite", "delete", "flush"];

    private ReplicaCluster Cluster => _stage.Cluster;

    public void Dispose() => _stage.Dispose();

    [Theory]
    [MemberData(nameof(Losses))]
    public void A_replica_without_the_base_counts_a_patch_only_once_it_has_fetched_the_document(string loss)
    {
        Cluster.Loses = static (_, _, message) => message is DigestReply or ValuesReply;
        LoseBase(_stage.N3, loss);
        Cluster.Turn(_stage.N1, static r =>
        {
            r.Writes.Scope.BeginTransaction();
            ReplicaCluster.Set(r, "other", "v");
            Prepend(r);
            r.Writes.Scope.EndTransaction();
        });
        Cluster.Run(2_000);
        _stage.N3.Status.Vector()[_stage.N1.Incarnation].Number.ShouldBe(1);
        ReplicaCluster.Get(_stage.N3, "other").ShouldBeNull();

        _stage.Heal(15_000);
        AllShouldHave("+base");
    }

    [Theory]
    [MemberData(nameof(Losses))]
    public void A_round_waits_for_no_timer_or_session_when_both_followers_lack_a_base(string loss)
    {
        Cluster.Loses = static (_, _, message) => message is DigestReply;
        LoseBase(_stage.N3, loss);
        Cluster.Turn(_stage.N1, Prepend);

        _stage.Read(_stage.N1).State.ShouldBe(RoundState.Committed);
        AllShouldHave("+base");
        _stage.Restart(3);
        Read(_stage.N3).ShouldBe("+base");
    }

    [Fact]
    public void A_suspect_voter_does_not_apply_a_commit_to_its_own_base()
    {
        Cluster.Loses = static (_, _, message) => message is DigestReply or ValuesReply;
        _stage.N3.Data.Keyspace.Suspect(Slot.Of(Name));
        _stage.Client.Propose(_stage.N1, Prepend);
        Cluster.Run(500);
        (Read(_stage.N2), Read(_stage.N3)).ShouldBe(("+base", "base"));

        _stage.Heal(25_000);
        AllShouldHave("+base");
    }

    [Fact]
    public void Patches_that_arrive_out_of_order_need_no_sync_session()
    {
        Cluster.Loses = static (_, _, message) => message is Mutations;
        Cluster.Turn(_stage.N1, Prepend);
        Cluster.DeliverAll();
        Cluster.Loses = static (_, _, message) => message is DigestReply;
        Cluster.Turn(_stage.N1, Prepend);
        Cluster.Run(1_000);

        AllShouldHave("++base");
    }

    [Theory]
    [MemberData(nameof(Losses))]
    public void A_voter_without_the_base_has_it_on_disk_before_it_acknowledges(string loss)
    {
        Cluster.Loses = (_, to, message) =>
            ConsensusStage.Replicates(message) || (message is Accept && to == _stage.N2.Incarnation);
        LoseBase(_stage.N2, loss);
        LoseBase(_stage.N3, loss);
        var round = _stage.Client.Propose(_stage.N1, Prepend);
        Cluster.Run(500);
        round.State.ShouldBe(RoundState.Committed);
        Cluster.Kill(_stage.N1);
        // A minority that has lost power would wait for n1.
        _stage.Restart(2);
        _stage.Restart(3);

        _stage.Heal(15_000);
        AllShouldHave("+base");
    }

    [Theory]
    [MemberData(nameof(Losses))]
    public void An_undecided_patch_keeps_its_base_through_snapshots_and_restarts(string loss)
    {
        Cluster.Loses = static (_, _, message) => message is Accepted;
        LoseBase(_stage.N3, loss);
        _stage.Client.Propose(_stage.N1, Prepend);
        Cluster.Run(1_000);
        Cluster.Replicas.ShouldAllBe(static r => Read(r) != "base");
        for (var node = 1; node <= 3; node++)
            _stage.Restart(node, fromSnapshot: true);

        _stage.Heal(15_000);
        AllShouldHave("+base");
        _stage.Restart(1);
        Read(_stage.N1).ShouldBe("+base");
    }

    [Fact]
    public void A_patch_with_a_renewal_is_committed_after_its_base_has_expired()
    {
        Cluster.Turn(_stage.N1, static r => r.Writes.SetExpiry("k"u8, r.NowMs + 1_000));
        Cluster.Loses = static (_, _, message) => message is Accept;
        _stage.Client.Propose(_stage.N1, static r =>
        {
            Prepend(r);
            r.Writes.SetExpiry("k"u8, 0);
        });
        Cluster.Run(2_000);
        AllShouldHave(null);

        _stage.Heal();
        AllShouldHave("+base");
    }

    [Fact]
    public void A_patch_is_logged_before_an_older_deletion_that_arrives_in_the_same_turn()
    {
        LoseBase(_stage.N3, "delete");
        var deletion = Cluster.UnderWay.Select(static sent => sent.Message).OfType<Mutations>().First();
        _stage.Isolate(_stage.N1);
        Cluster.Turn(_stage.N1, r =>
        {
            Prepend(r);
            r.Receive(deletion);
        });
        Cluster.Run(2_000);

        _stage.Restart(1);
        Read(_stage.N1).ShouldBe("+base");
    }

    [Fact]
    public void A_snapshot_that_has_read_the_base_and_then_its_deletion_keeps_a_later_patch()
    {
        for (var i = 0; i < 500; i++)
            Cluster.Turn(_stage.N1, r => ReplicaCluster.Set(r, $"{{k}}{i}", "v"));
        var (begin, claims, cursor) = (Cluster.Written(_stage.N1).Count, _stage.N1.Persistence.BeginSnapshot(), 0UL);
        List<EntriesItem> chunks = [];
        void Step()
        {
            var chunk = _stage.N1.Persistence.SnapshotChunk(ref cursor, maxBytes: 1);
            chunks.Add(chunk with { Records = chunk.Records.ToArray() });
        }

        while (chunks is not [.., { Count: > 0 }])
            Step();
        LoseBase(_stage.N3, "delete");
        Cluster.Turn(_stage.N1, Prepend);
        Cluster.Run(2_000);
        while (cursor != 0)
            Step();
        List<LogItem> folder = [.. chunks, .. claims, .. Cluster.Written(_stage.N1).Skip(begin)];
        Cluster.Kill(_stage.N1);
        Cluster.RestoreCopy(_stage.N1.Incarnation, folder);

        _stage.StartAgain(1);
        Read(_stage.N1).ShouldBe("+base");
    }

    [Fact]
    public void A_snapshot_writes_a_document_once_if_it_was_patched_before_its_turn()
    {
        var (persistence, cursor, copies) = (_stage.N1.Persistence, 0UL, 0);
        LoseBase(_stage.N1, "delete");
        Cluster.Turn(_stage.N1, static r => Set(r, "base"));
        persistence.BeginSnapshot();
        Cluster.Turn(_stage.N1, Prepend);

        do
            copies += persistence.SnapshotChunk(ref cursor, maxBytes: 1).Records.Span.Count("+base"u8);
        while (cursor != 0);

        copies.ShouldBe(1);
    }

    [Fact]
    public void A_rollback_undoes_a_patch_whose_result_has_expired()
    {
        Cluster.Turn(_stage.N1, static r =>
        {
            r.Writes.Scope.BeginTransaction();
            Prepend(r);
            r.Writes.SetExpiry("k"u8, r.NowMs + 1);
            r.Advance(r.NowMs + 2);
            Read(r).ShouldBeNull();
            r.Writes.Scope.RollBack();
        });

        AllShouldHave("base");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_patch_does_not_hide_corruption_from_the_scrub(int patchesBefore)
    {
        for (var i = 0; i < patchesBefore; i++)
            Cluster.Turn(_stage.N1, Prepend);
        Cluster.DeliverAll();
        _stage.N2.Data.Live.TryGet(Name, out var entry).ShouldBeTrue();
        MemoryMarshal.GetReference(entry.Value[100..]) ^= 1;
        Cluster.Turn(_stage.N1, Prepend);
        Cluster.Run(15_000);

        _stage.N2.Data.Keyspace.Mismatches.ShouldBe(1);
        AllShouldHave(new string('+', patchesBefore) + "+base");
    }

    [Fact]
    public void Listeners_get_the_whole_document()
    {
        var listener = new Texts();
        _stage.N1.Changes.Subscribe(listener);
        Cluster.Turn(_stage.N1, static r =>
        {
            Prepend(r);
            r.Writes.Scope.BeginTransaction();
            Prepend(r);
            Prepend(r);
            r.Writes.Scope.EndTransaction();
        });

        listener.Seen.ShouldBe(["+base", "+++base"]);
    }

    [Fact]
    public void A_patch_has_fixed_bytes_and_none_outside_its_base()
    {
        const string version = "01000000000000000200000000000000";
        Convert.ToHexString(new Patch(new(1, new(2)), 9, [new(3, 1, [0x41]), new(6, 3, [])]).Encode())
            .ShouldBe(version + "0903010141020300");
        foreach (var malformed in (string[])["", "090A0000", "09080200", "0900000241", "0900"])
            Patch.Decode(Convert.FromHexString(version + malformed)).ShouldBeNull();
    }

    private static void Set(Replica replica, string text) =>
        replica.Writes.Set(Name, Encoding.ASCII.GetBytes(text.PadRight(100_000)));

    private static void Prepend(Replica replica)
    {
        replica.Data.Live.TryGet(Name, out var entry).ShouldBeTrue();
        var patch = new Patch(entry.Version, entry.Value.Length, [new(0, 0, [(byte)'+'])]);
        replica.Writes.Documents.Write(Name, patch, entry.ExpiresAtMs);
    }

    private static string? Read(Replica replica) =>
        replica.Data.Live.TryGet(Name, out var entry) ? Encoding.ASCII.GetString(entry.Value).TrimEnd() : null;

    // The write is older than the next patch.
    private void LoseBase(Replica replica, string loss)
    {
        Cluster.Turn(replica, loss switch
        {
            "overwrite" => static r => Set(r, "other"),
            "delete" => static r => r.Writes.Delete("k"u8),
            _ => static r => r.Writes.FlushAll(),
        });
        Cluster.NowMs++;
    }

    private void AllShouldHave(string? text)
    {
        Cluster.Replicas.Select(Read).Distinct(StringComparer.Ordinal).ShouldBe([text]);
        Cluster.CheckIdentical();
    }

    private sealed class Texts : IChangeListener
    {
        public List<string> Seen { get; } = [];

        public void OnChange(in Change change) => Seen.Add(Encoding.ASCII.GetString(change.Entry.Value).TrimEnd());
    }
}
