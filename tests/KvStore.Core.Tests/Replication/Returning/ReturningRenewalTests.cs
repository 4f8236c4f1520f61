using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Expiry;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>
/// A forgotten replica has renewed keys of every type, and fields. The majority has let some expire, and has deleted
/// the others, which had a distant deadline or none.
/// </summary>
[Trait("Category", "Gate")]
public sealed class ReturningRenewalTests : IDisposable
{
    private const long HourMs = 3_600_000;

    private static readonly Subject[] Subjects =
    [
        .. from type in new[] { KeyType.None, KeyType.Hash, KeyType.List, KeyType.Chunks, KeyType.Json, Field }
           from lifeMs in new[] { 0, 20_000, HourMs }
           select new Subject(type, lifeMs),
    ];

    private AbsenceStage _stage = null!;
    private Replica _alone = null!;

    private static KeyType Field => KeyTypes.FieldDeadline;

    private ReplicaCluster Cluster => _stage.Cluster;

    [Theory]
    [InlineData("renew diverge")]
    [InlineData("persist diverge")]
    [InlineData("shorten renew persist renew renew diverge renew")]
    [InlineData("renew renew diverge restart renew")]
    [InlineData("renew renew snapshot diverge restart renew")]
    [InlineData("begin-snapshot renew renew snapshot diverge restart")]
    [InlineData("renew diverge load restart")]
    [InlineData("renew diverge load snapshot restart")]
    [InlineData("flood renew renew diverge")]
    public void Only_what_has_expired_is_restored(string steps)
    {
        Run(new(), $"cut {steps}");

        ShouldHaveRestoredTheExpired();
    }

    [Fact]
    public void A_replay_drops_the_notes_of_renewals_that_were_replicated()
    {
        Run(new(), "flood confirm cut renew diverge restart");

        ShouldHaveRestoredTheExpired();
    }

    [Fact]
    public void A_renewal_that_the_majority_has_not_acknowledged_counts_if_it_arrived()
    {
        Run(new(), "deafen renew cut renew delete-all diverge");

        Present().ShouldBeEmpty();
        Cluster.SetAside(_alone).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("cut persist diverge")]
    [InlineData("cut renew persist renew persist diverge restart")]
    public void A_value_that_PERSIST_writes_again_to_escape_eviction_is_not_a_new_write(string steps)
    {
        Run(Evicting(), steps);

        ShouldHaveRestoredTheExpired();
    }

    [Fact]
    public void The_renewals_of_a_peer_on_its_side_are_judged_too()
    {
        Run(new(replicas: 5), "cut renew-at-peer diverge");

        ShouldHaveRestoredTheExpired();
    }

    [Fact]
    public void Without_the_old_deadline_the_values_are_set_aside_and_other_writes_are_merged()
    {
        Run(new(), "cut renew write snapshot diverge restart-without-notes");

        Present().ShouldBeEmpty();
        ReplicaCluster.Get(_stage.Nodes[0], "new").ShouldBe("v");
        Cluster.SetAside(_alone).ShouldHaveSingleItem().Keys.ShouldBe(
            Subjects.SelectMany(static s => s.Names).Select(Encoding.Latin1.GetString), ignoreOrder: true);
    }

    [Fact]
    public void A_changed_chunk_brings_back_its_whole_string()
    {
        Run(new(), "cut change-chunks diverge");

        Present().ShouldBe(Subjects.Where(static s => s is { Type: KeyType.Chunks, Expires: false }));
        ShouldListThePresent();
    }

    [Theory]
    [InlineData("cut write renew diverge", MergeObstacle.UnknownCutoff)]
    [InlineData("cut write change-chunks diverge", MergeObstacle.Setting)]
    public void An_unmerged_return_is_uncertain_if_it_has_a_value_that_was_only_renewed(
        string steps, MergeObstacle expected)
    {
        Run(new(with: static s => s with { MergesOnReturn = false }), steps);

        _alone.Returns.Held.Last!.Obstacle.ShouldBe(expected);
    }

    [Theory]
    [InlineData(3, "cut persist diverge restart-without-notes")]
    [InlineData(3, "cut renew persist renew diverge restart-without-notes")]
    [InlineData(3, "cut persist snapshot diverge restart-without-notes")]
    [InlineData(3, "cut fill persist diverge")]
    [InlineData(5, "cut persist-at-peer diverge")]
    [InlineData(5, "cut compacted-persist-at-peer diverge")]
    [InlineData(5, "cut renew persist-at-peer renew persist diverge restart")]
    public void Without_its_note_a_value_that_PERSIST_writes_again_is_listed(int replicas, string steps)
    {
        Run(Evicting(replicas), steps);

        Present().ShouldContain(new Subject(KeyType.None, HourMs));
        ShouldListThePresent();
    }

    [Theory]
    [InlineData(3, "cut recreate diverge")]
    [InlineData(3, "cut recreate renew snapshot diverge restart")]
    [InlineData(5, "cut recreate-at-peer diverge")]
    public void A_new_value_that_was_renewed_is_not_listed(int replicas, string steps)
    {
        Run(Evicting(replicas), steps);

        Present().ShouldBe(Subjects);
        Cluster.Replicas.ShouldAllBe(static replica => replica.Status.Conflicts.Count == 0);
    }

    [Fact]
    public void A_field_that_a_peer_writes_again_after_a_clock_error_is_listed()
    {
        Run(new(replicas: 5), "cut persist-field-after-clock-error diverge");

        Present().ShouldBe([new Subject(Field, HourMs)]);
        ShouldListThePresent();
    }

    [Fact]
    public void An_unmerged_return_is_uncertain_if_a_peer_may_have_written_a_value_again()
    {
        Run(Evicting(replicas: 5, merges: false), "cut persist-string-at-peer diverge");

        _alone.Returns.Held.Last!.Obstacle.ShouldBe(MergeObstacle.UnknownCutoff);
    }

    public void Dispose() => _stage.Dispose();

    private static AbsenceStage Evicting(int replicas = 3, bool merges = true) => new(
        replicas,
        memoryBytes: 1 << 30,
        with: s => s with { Eviction = EvictionPolicy.VolatileTtl, MergesOnReturn = merges });

    private void Run(AbsenceStage stage, string steps)
    {
        (_stage, _alone) = (stage, stage.Nodes[^1]);
        stage.Write(0, "busy", "v");
        Each(stage.Nodes[0], static (r, s) => s.Create(r));
        foreach (var step in steps.Split(' '))
            Step(step);
        stage.Heal();
        Cluster.CheckIdentical();
        _alone.Ready.ShouldBeTrue();
        _alone.Persistence.BeginSnapshot().OfType<RenewalsItem>().ShouldBeEmpty();
    }

    private void Step(string step) => (step switch
    {
        "cut" => () => Cluster.Loses = (from, to, _) => IsInMajority(from) != IsInMajority(to),
        "deafen" => () => Cluster.Loses = (_, to, _) => !IsInMajority(to),
        "renew" => () => Each(_alone, static (r, s) => s.Renew(r, r.NowMs + HourMs)),
        "shorten" => () => Each(_alone, static (r, s) => s.Renew(r, r.NowMs + 5_000)),
        "persist" => () => Each(_alone, static (r, s) => s.Renew(r, 0)),
        "confirm" => () => Each(_alone, static (r, s) => s.Renew(r, s.DeadlineMs(r))),
        "delete-all" => () => Each(_stage.Nodes[0], static (r, s) => s.Delete(r)),
        "change-chunks" => () =>
            Each(_alone, static (r, s) => r.Writes.Set(s.Names[0], "2"u8), static s => s.Type == KeyType.Chunks),
        "recreate" => () => Each(_alone, static (r, s) => s.Recreate(r)),
        "renew-at-peer" => () => AtPeer(static (r, s) => s.Renew(r, r.NowMs + HourMs)),
        "persist-at-peer" => () => AtPeer(static (r, s) => s.Renew(r, 0)),
        "persist-string-at-peer" => () => AtPeer(static (r, s) => s.Renew(r, 0), new(KeyType.None, HourMs)),
        "compacted-persist-at-peer" => () => AtPeer(PersistInCompactedTransaction),
        "persist-field-after-clock-error" => PersistFieldAfterClockError,
        "recreate-at-peer" => () => AtPeer(static (r, s) => s.Recreate(r)),
        "write" => () => _stage.Write(2, "new", "v"),
        "flood" => Flood,
        "fill" => Fill,
        "diverge" => Diverge,
        "begin-snapshot" => () => Cluster.StepSnapshot(_alone),
        "snapshot" => Snapshot,
        "restart" => Restart,
        // Releases before 0.5.0 did not store them.
        "restart-without-notes" => RestartWithoutNotes,
        "load" => (Action)Load,
        _ => throw new ArgumentException(step, nameof(step)),
    })();

    private bool IsInMajority(IncarnationId node) =>
        _stage.Nodes.Take((_stage.Nodes.Count / 2) + 1).Any(r => r.Incarnation == node);

    private void Each(Replica node, Action<Replica, Subject> write, Func<Subject, bool>? isWanted = null)
    {
        Cluster.Turn(node, r => Subjects.Where(s => isWanted?.Invoke(s) != false).ToList().ForEach(s => write(r, s)));
        Cluster.Run(1_000);
    }

    private void AtPeer(Action<Replica, Subject> write, Subject? only = null)
    {
        Each(_stage.Nodes[^2], write, subject => only is null || subject == only);
        Cluster.Kill(_stage.Nodes[^2]);
    }

    // After the restart, the peer may have reported any time that its clock has shown.
    private void PersistFieldAfterClockError()
    {
        var peer = _stage.Nodes[^2];
        var later = new VersionStamp((ulong)(peer.NowMs + (2 * HourMs)) << HybridClock.CounterBits, peer.Incarnation);
        Cluster.Turn(peer, r => r.Writes.DeleteAsOf("busy"u8, later));
        Cluster.Run(1_000);
        Cluster.Kill(peer);
        peer = Cluster.Join(Cluster.StartAgain(peer.Incarnation));
        Cluster.Run(5_000);
        Each(peer, static (r, s) => s.Renew(r, 0), static s => s == new Subject(Field, HourMs));
        Cluster.Kill(peer);
    }

    // A long transaction sends only the last of its mutations of each entry.
    private static void PersistInCompactedTransaction(Replica replica, Subject subject)
    {
        replica.Scope.BeginTransaction();
        subject.Renew(replica, replica.NowMs + HourMs);
        subject.Renew(replica, 0);
        replica.Writes.Set("busy"u8, new byte[replica.Administration.Settings.LongestMessageBytes]);
        replica.Writes.Delete("busy"u8);
        replica.Scope.EndTransaction();
    }

    private void Flood()
    {
        Cluster.Turn(_alone, static r =>
        {
            for (var i = 0; i < RenewalHistory.MaxConsecutiveNotes; i++)
                r.Writes.SetExpiry("busy"u8, r.NowMs + HourMs);
        });
        Cluster.Run(2_000);
    }

    // Each rewrite takes two notes.
    private void Fill() => Cluster.Turn(_alone, static r =>
    {
        for (var i = 0; i < RenewalHistory.MaxNotes / 2; i++)
        {
            r.Writes.Set("busy"u8, "v"u8, r.NowMs + HourMs);
            r.Writes.SetExpiry("busy"u8, 0);
        }
        r.Writes.Delete("busy"u8);
    });

    private void Diverge()
    {
        Each(_stage.Nodes[0], static (r, s) => s.Delete(r), static s => !s.Expires);
        Cluster.Run(AbsenceStage.BudgetMs + 15_000);
        _stage.Nodes[0].Data.Tombstones.ShouldBe(0);
    }

    private void Snapshot()
    {
        do
            Cluster.StepSnapshot(_alone);
        while (Cluster.IsSnapshotting(_alone));
        Cluster.Turn(_alone, static _ => { });
    }

    private void RestartWithoutNotes()
    {
        Cluster.RestoreCopy(_alone.Incarnation, [.. Cluster.Written(_alone).Where(static i => i is not RenewalsItem)]);
        Restart();
    }

    private void Restart()
    {
        Cluster.Kill(_alone);
        _alone = Cluster.Join(Cluster.StartAgain(_alone.Incarnation));
        Cluster.Run(20_000);
    }

    private void Load()
    {
        _stage.Cut();
        _stage.StepUntil(() => _alone.Returns.Held.Unmerged is not null && _alone.Status.IsComplete);
    }

    private List<Subject> Present() => [.. Subjects.Where(subject => subject.Names
        .Select(name => _stage.Nodes[0].Data.Live.Exists(name)).Distinct().ShouldHaveSingleItem())];

    private void ShouldHaveRestoredTheExpired()
    {
        Present().ShouldBe(Subjects.Where(static s => s.Expires));
        Cluster.SetAside(_alone).ShouldBeEmpty();
        ShouldListThePresent();
    }

    private void ShouldListThePresent()
    {
        foreach (var replica in Cluster.Replicas)
        {
            replica.Status.Conflicts.Last(100).Select(static c => StorageKey.Parse(c.Key.Span).Key.ToArray())
                .Select(Encoding.ASCII.GetString).ShouldBe(Present().Select(static s => $"{s}"), ignoreOrder: true);
        }
    }

    private sealed record Subject(KeyType Type, long LifeMs)
    {
        public bool Expires => LifeMs is > 0 and < HourMs;

        public byte[][] Names => Type switch
        {
            KeyType.None => [Key],
            KeyType.Json => [new StorageKey(0, Key, Type, "$"u8).ToArray()],
            KeyTypes.FieldDeadline => [AbsenceStage.Field(ToString(), "f")],
            _ => [Member(0), Member(1)],
        };

        private byte[] Key => Encoding.ASCII.GetBytes(ToString());

        public override string ToString() => $"{Type}:{LifeMs}";

        public long DeadlineMs(Replica replica) => LifeMs == 0 ? 0 : replica.NowMs + LifeMs;

        // Strings and lists have their deadline in their values, as after SET EX or a restore.
        public void Create(Replica replica)
        {
            var ownMs = Type is KeyType.None or KeyType.List ? DeadlineMs(replica) : 0;
            Array.ForEach(Names, name => replica.Writes.Set(name, "1"u8, ownMs));
            if (Type == Field)
                replica.Writes.Set(AbsenceStage.Field(ToString(), "lasting"), "1"u8);
            if (LifeMs != 0 && ownMs == 0)
                Renew(replica, DeadlineMs(replica));
        }

        public void Recreate(Replica replica)
        {
            Array.ForEach(Names, name => replica.Writes.Set(name, "2"u8));
            Renew(replica, replica.NowMs + HourMs);
        }

        public void Renew(Replica replica, long deadlineMs)
        {
            if (Type == Field)
                replica.Writes.SetFieldDeadline(Names[0], deadlineMs);
            else
                replica.Writes.SetExpiry(Key, deadlineMs).ShouldBeTrue();
        }

        // A list is drained, as a queue of jobs is.
        public void Delete(Replica replica) =>
            Array.ForEach(Type == Field || Type == KeyType.List ? Names : [Key], name => replica.Writes.Delete(name));

        private byte[] Member(int number) =>
            new StorageKey(0, Key, Type, Chunks.NameOf(number, new byte[Chunks.NameBytes])).ToArray();
    }
}
