using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>A replica starts with a clock that is ten minutes ahead, and the keys have five minutes to live.</summary>
public sealed class EarlyExpiryTests : IDisposable
{
    private const long AheadMs = 600_000;
    private const long TimeToLiveMs = 300_000;
    private const int Strings = 50;

    // The second collection is large enough to be retired as a whole.
    private static readonly (string Key, int Members)[] Sets = [("small", 3), ("large", 1_500)];

    private readonly ReplicaCluster _cluster = new(3, new ReplicaSettings { Durable = true });

    public EarlyExpiryTests()
    {
        _cluster.Run(5_000);
        _cluster.Turn(_cluster.Replicas[0], Fill);
        _cluster.Run(1_000);
    }

    private static long Entries => Strings + Sets.Sum(static set => set.Members);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Among_its_peers_it_takes_their_time_before_it_expires_anything()
    {
        var wrong = Restart(_cluster.Replicas[2], AheadMs);
        _cluster.Join(wrong);
        _cluster.Run(5_000);
        (wrong.Ready, wrong.Status.Counters.Expired).ShouldBe((true, 0));
        wrong.NowMs.ShouldBeInRange(_cluster.NowMs - 100, _cluster.NowMs, "a status takes up to a tick to arrive");
        wrong.Status.ClockFault.ShouldBe("its clock is 600 s ahead of its peers' time");

        _cluster.StepMs[wrong] = -AheadMs;
        _cluster.Run(2_000);
        (wrong.Status.ClockFault, Visible(wrong)).ShouldBe((null, Entries));
    }

    [Fact]
    public void With_half_a_transfer_it_expires_nothing_before_it_hears_a_peer()
    {
        var joiner = _cluster.StartUnseen();
        _cluster.Receives = (replica, message) =>
        {
            if (message is not TransferChunk || joiner.Data.EntryCount == 0)
                replica.Receive(message);
        };
        _cluster.Join(joiner);
        _cluster.Run(1_000);

        var wrong = Restart(joiner, AheadMs);
        _cluster.Run(1_000);

        wrong.Data.EntryCount.ShouldBePositive();
        (wrong.Status.IsComplete, wrong.Status.Counters.Expired).ShouldBe((false, 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_it_expired_alone_is_fetched_again_when_it_meets_its_peers(bool isCorrectedByRestart)
    {
        var wrong = ExpireAlone();
        if (isCorrectedByRestart)
            wrong = Restart(wrong, 0);
        _cluster.Join(wrong);
        _cluster.Run(10_000);
        _cluster.Replicas.Select(Visible).ShouldAllBe(static visible => visible == Entries);
        _cluster.CheckIdentical();
    }

    [Fact]
    public void Until_the_values_are_back_its_digest_differs_and_it_does_not_lead()
    {
        var wrong = Restart(ExpireAlone(), 0);
        _cluster.Turn(wrong, static r => r.MemberUp(r.Member));
        _cluster.Run(5_000);
        _cluster.Loses = static (_, _, message) => message is TransferChunk;
        _cluster.Join(wrong);
        _cluster.Run(5_000);
        wrong.Data.Digest().ShouldNotBe(_cluster.Replicas[0].Data.Digest());
        wrong.Status.ClockFault.ShouldBe("it is fetching values that a wrong clock expired early");
        _cluster.Replicas[0].Leadership.MoveTo("n3").ShouldNotBeNull().ShouldContain("its clock is wrong");

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(20_000);
        (wrong.Status.ClockFault, Visible(wrong)).ShouldBe((null, Entries));
    }

    [Fact]
    public void A_later_restart_does_not_expire_the_fetched_values_again()
    {
        var wrong = _cluster.Join(ExpireAlone());
        _cluster.Run(10_000);
        wrong = _cluster.Join(Restart(wrong, 0));
        _cluster.Run(5_000);
        (wrong.Status.Counters.Expired, Visible(wrong)).ShouldBe((0, Entries));
    }

    [Fact]
    public void The_fetched_values_expire_at_their_deadline_and_are_collected()
    {
        _cluster.Join(ExpireAlone());
        _cluster.Run(10_000);
        _cluster.NowMs += TimeToLiveMs;
        _cluster.Run(20_000);
        _cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }

    [Fact]
    public void A_peer_whose_clock_is_ahead_does_not_move_the_time_of_a_starting_replica()
    {
        var again = Restart(_cluster.Replicas[2], -AheadMs);
        _cluster.Join(again);
        _cluster.Run(5_000);
        (again.NowMs, Visible(again)).ShouldBe((_cluster.NowMs - AheadMs, Entries));
        _cluster.Replicas.Take(2).ShouldAllBe(r => r.NowMs == _cluster.NowMs && r.Status.ClockFault == null);
    }

    private static void Fill(Replica replica)
    {
        var deadlineMs = replica.NowMs + TimeToLiveMs;
        for (var i = 0; i < Strings; i++)
            ReplicaCluster.Set(replica, $"k{i}", "v", deadlineMs);
        foreach (var (name, members) in Sets)
        {
            var key = System.Text.Encoding.ASCII.GetBytes(name);
            for (var i = 0; i < members; i++)
                replica.Writes.Set(new StorageKey(0, key, KeyType.Set, BitConverter.GetBytes(i)).ToArray(), []);
            replica.Writes.SetExpiry(key, deadlineMs);
        }
    }

    private static long Visible(Replica replica) =>
        Enumerable.Range(0, Strings).Count(i => ReplicaCluster.Get(replica, $"k{i}") == "v")
        + Sets.Sum(set => replica.Data.Members(System.Text.Encoding.ASCII.GetBytes(set.Key), out _).Count);

    private Replica ExpireAlone()
    {
        var wrong = Restart(_cluster.Replicas[2], AheadMs);
        _cluster.Turn(wrong, static r => r.MemberUp(r.Member));
        _cluster.Run(5_000);
        (wrong.Ready, Visible(wrong)).ShouldBe((true, 0));
        return wrong;
    }

    private Replica Restart(Replica replica, long aheadMs)
    {
        _cluster.Kill(replica);
        var again = _cluster.StartAgain(replica.Incarnation);
        _cluster.AheadMs[again] = aheadMs;
        return again;
    }
}
