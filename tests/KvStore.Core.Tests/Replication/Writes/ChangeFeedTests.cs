using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;
using KvStore.Core.Tests.Sharding;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>A listener learns of every committed change, and of no other.</summary>
[Trait("Category", "Gate")]
public sealed class ChangeFeedTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_feed_alone_rebuilds_the_keyspace(int seed)
    {
        using var run = new Run(seed);
        run.Play();
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(200)]
    public void A_transaction_is_reported_only_at_its_commit_even_without_a_log_or_peers(int longestAtomicBytes)
    {
        using var cluster = new ReplicaCluster(1, new() { LongestAtomicBytes = longestAtomicBytes });
        var (replica, seen) = (cluster.Replicas[0], new HashSet<ChangeKind>());
        var mirror = new FeedMirror(seen);
        replica.Changes.Subscribe(mirror);

        replica.Scope.BeginTransaction();
        for (var i = 0; i < 50; i++)
            ReplicaCluster.Set(replica, $"k{i}", "v");
        seen.ShouldBeEmpty();
        replica.Scope.EndTransaction();

        mirror.ShouldEqual(replica);
    }

    private sealed class Run(int seed) : IDisposable
    {
        private readonly Random _random = new(seed);
        private readonly GroupCluster _groups = new(groups: 0);
        private readonly Dictionary<Replica, FeedMirror> _mirrors = [];
        private readonly HashSet<ChangeKind> _seen = [];

        private ReplicaCluster Net => _groups.Net;

        private Replica Any => _groups[$"g1-{_random.Next(1, 4)}"];

        public void Play()
        {
            Net.Created = replica => replica.Changes.Subscribe(_mirrors[replica] = new(_seen));
            _groups.StartGroup("g1");
            _groups.StartGroup("g2", replicas: 1);
            Action[] sources = [RunRounds, Repair, Evict, Flush, Restart, Forget, Move];
            _random.Shuffle(sources);
            foreach (var source in sources)
            {
                WriteEverywhere();
                source();
                Pass(3_000);
            }
            ChangeKind[] expected = [ChangeKind.Expired, ChangeKind.Flushed, ChangeKind.Discarded];
            expected.ShouldBeSubsetOf(_seen);
        }

        public void Dispose() => _groups.Dispose();

        private void Compare()
        {
            foreach (var replica in Net.Replicas)
                _mirrors[replica].ShouldEqual(replica);
        }

        private void Pass(int ms)
        {
            for (; ms > 0; ms -= 500)
            {
                Compare();
                Net.Run(500);
            }
            Compare();
        }

        private void WriteEverywhere()
        {
            for (var turn = 0; turn < 10; turn++)
            {
                Net.Turn(Any, RunCommands);
                Pass(_random.Next(4) == 0 ? 500 : 0);
            }
            Net.DeliverAll();
        }

        private void RunRounds()
        {
            var client = new QuorumClient(Net);
            client.Get(Any, "absent").ShouldBe("(nil)");
            var leader = _groups.Of("g1").Single(static r => r.Leadership.IsLeading);
            for (var i = 0; i < 10; i++)
            {
                Net.Turn(leader, r =>
                {
                    r.Quorum.Sequencer.BeginDraft(mayWrite: true);
                    RunCommands(r);
                    r.Quorum.Sequencer.Discard();
                });
                var round = client.Propose(leader, RunCommands);
                Compare();
                _groups.RunUntil(() => round.State == RoundState.Committed);
                Compare();
            }
        }

        private void Repair()
        {
            Net.Loses = static (_, _, message) => message is Mutations;
            WriteEverywhere();
            var (lagging, before) = (_groups["g1-2"], _groups["g1-2"].Status.Counters.SyncSessionsCompleted);
            Net.Turn(lagging, static r => r.Administration.Repair());
            _groups.RunUntil(() => lagging.Status.Counters.SyncSessionsCompleted > before);
            Net.Loses = static (_, _, _) => false;
        }

        private void Evict() => Net.Turn(Any, r =>
        {
            r.Writes.Set(AnyKey(r), new byte[1_000]);
            r.Administration.ChangeMemoryLimit(r.Data.MemoryBytes / 2, EvictionPolicy.AllKeysRandom);
            r.Scope.BeginTransaction();
            r.Writes.MakeRoom();
            r.Scope.RollBack();
            r.Administration.ChangeMemoryLimit(0, EvictionPolicy.AllKeysRandom);
            r.Status.Counters.Evicted.ShouldBePositive();
        });

        // Some of the writes overtake it.
        private void Flush()
        {
            Net.Turn(Any, static r => r.Writes.FlushAll());
            Net.Tick();
            WriteEverywhere();
        }

        private void Restart()
        {
            var replica = Any;
            do
                Net.StepSnapshot(replica);
            while (Net.IsSnapshotting(replica));
            WriteEverywhere();
            _groups.Crash(replica)();
            Compare();
            _groups.RunUntil(() => Net.Replicas.All(static r => r.Ready));
        }

        private void Forget()
        {
            Net.Turn(_groups["g1-3"], RunCommands);
            var start = _groups.Crash(_groups["g1-3"]);
            Pass(2_000);
            Net.Turn(_groups["g1-1"], static r => r.Administration.Forget("g1-3").ShouldBeNull());
            Pass(2_000);
            start();
            _groups.RunUntil(() => _groups["g1-3"] is { Ready: true, Status.Counters.Rebuilds: > 0 });
        }

        private void Move()
        {
            _groups.Set(GroupCluster.MovingKey("moved"), "v");
            _groups.Rebalance();
            _groups["g2-1"].Data.Count.ShouldBePositive();
        }

        private void RunCommands(Replica replica)
        {
            for (var left = _random.Next(1, 8); left > 0; left--)
            {
                Write(replica);
                replica.Scope.BeginTransaction();
                for (var writes = _random.Next(6); writes > 0; writes--)
                    Write(replica);
                if (_random.Next(2) == 0)
                    replica.Scope.RollBack();
                else
                    replica.Scope.EndTransaction();
            }
        }

        private void Write(Replica replica)
        {
            var (key, value) = (AnyKey(replica), BitConverter.GetBytes(_random.Next()));
            var field = new StorageKey(0, key, KeyType.Hash, [(byte)_random.Next(4)]).ToArray();
            var (name, deadlineMs) = (_random.Next(2) == 0 ? key : field, replica.NowMs + _random.Next(-200, 2_000));
            switch (_random.Next(100))
            {
                case 0:
                    replica.Writes.FlushAll();
                    break;
                case < 20:
                    replica.Writes.Delete(name);
                    break;
                case < 35:
                    replica.Writes.SetExpiry(key, _random.Next(2) * deadlineMs);
                    break;
                case < 55 when replica.Data.Live.TryGet(field, out _):
                    replica.Writes.SetFieldDeadline(field, deadlineMs);
                    break;
                default:
                    replica.Writes.Set(name, value, _random.Next(2) * deadlineMs);
                    replica.Data.Live.TryGet(name, out _);
                    break;
            }
        }

        private byte[] AnyKey(Replica replica) => Enumerable.Range(_random.Next(16), 100)
            .Select(static number => GroupCluster.Bytes($"k{number}")).First(key => replica.Groups.Owns(key));
    }
}
