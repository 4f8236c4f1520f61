using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Membership;

/// <summary>Who is there, and whose word counts.</summary>
public sealed class PeersTests
{
    private readonly PartBench _bench = new();

    private Peers Peers => _bench.Peers;

    [Fact]
    public void A_status_makes_a_peer_of_a_member_that_is_up()
    {
        Peers.Learn(PartBench.StatusOf(2), out _).ShouldBeNull("it may be late, and of one that is gone");
        Peers.MemberUp("n2#2");
        var peer = Peers.Learn(PartBench.StatusOf(2), out var replaced);
        peer.ShouldNotBeNull();
        replaced.ShouldBeEmpty();
        Peers.Learn(PartBench.StatusOf(2), out _).ShouldBeSameAs(peer);
        Peers.Find(new(2)).ShouldBeSameAs(peer);
    }

    [Fact]
    public void The_own_status_makes_none()
    {
        Peers.MemberUp("n1#1");
        Peers.IsSelfUp.ShouldBeTrue();
        Peers.HasMembers.ShouldBeFalse();
        Peers.Learn(PartBench.StatusOf(1), out _).ShouldBeNull();
    }

    [Fact]
    public void Another_incarnation_of_a_member_takes_the_place_of_the_first()
    {
        _bench.Hear(PartBench.StatusOf(2));
        var next = Peers.Learn(PartBench.StatusOf(3) with { Member = "n2#2" }, out var replaced);
        replaced.ShouldHaveSingleItem().ShouldBe(new IncarnationId(2));
        Peers.All.ShouldHaveSingleItem().ShouldBeSameAs(next);
    }

    [Fact]
    public void A_member_that_is_removed_takes_its_replicas_with_it()
    {
        _bench.Hear(PartBench.StatusOf(2));
        _bench.Hear(PartBench.StatusOf(3));
        Peers.MemberRemoved("n2#2").ShouldHaveSingleItem().ShouldBe(new IncarnationId(2));
        Peers.All.ShouldHaveSingleItem().Name.ShouldBe("n3");
        Peers.Members.Keys.ShouldBe(["n3#3"]);
        Peers.MemberRemoved("n4#4").ShouldBeEmpty();

        Peers.MemberUp("n1#1");
        Peers.MemberRemoved("n1#1").ShouldBeEmpty();
        Peers.IsSelfUp.ShouldBeFalse();
        Peers.All.Count.ShouldBe(1, "out of the cluster it still hears of those who are in it");
    }

    [Fact]
    public void One_that_comes_back_into_reach_is_compared_with()
    {
        var peer = _bench.Hear(PartBench.StatusOf(2));
        peer.IsReachable.ShouldBeTrue();
        Peers.MemberUp("n2#2");
        peer.Sync.Due.ShouldBe(SyncSessionReason.None, "it was never out of reach");

        Peers.MemberUnreachable("n2#2");
        peer.IsReachable.ShouldBeFalse();
        Peers.Serving().ShouldBeEmpty();
        Peers.MemberUp("n2#2");
        peer.IsReachable.ShouldBeTrue();
        peer.Sync.Due.ShouldBe(SyncSessionReason.Returned);
    }

    [Fact]
    public void What_is_unreachable_and_was_never_up_is_no_member()
    {
        Peers.MemberUnreachable("n2#2");
        Peers.HasMembers.ShouldBeFalse();
    }

    [Fact]
    public void A_duplicate_is_one_as_long_as_it_bears_witness()
    {
        _bench.Hear(PartBench.StatusOf(2));
        Peers.Duplicate.ShouldBeNull();
        var duplicate = _bench.Hear(PartBench.StatusOf(3));
        var own = _bench.Context.Identity;
        var clash = PartBench.StatusOf(3) with { Name = own.Name, Ready = true, StartedMs = long.MinValue };
        duplicate.Identity.OnStatus(clash with { NowMs = 1 }, _bench.Context);
        _bench.Pass(500);
        duplicate.Identity.OnStatus(clash with { NowMs = 2 }, _bench.Context);
        Peers.Duplicate.ShouldBeSameAs(duplicate);
        _bench.Pass(2_000);
        Peers.Duplicate.ShouldBeNull("it is silent, and may be gone");
    }

    [Fact]
    public void Contents_are_compared_with_those_that_serve_and_grew_from_the_same_cluster()
    {
        _bench.Registrations.Set(PartBench.RegistryOf(1));
        var same = _bench.Hear(PartBench.StatusOf(2) with { Generation = 1 });
        var none = _bench.Hear(PartBench.StatusOf(3) with { Generation = 0 });
        var other = _bench.Hear(PartBench.StatusOf(4) with { Generation = 9 });
        _bench.Hear(PartBench.StatusOf(5) with { Generation = 1, Ready = false });
        Peers.Serving().ShouldBe([same, none], ignoreOrder: true);
        Peers.HasDivergentHistory(other).ShouldBeTrue();
        Peers.HasDivergentHistory(none).ShouldBeFalse("it knows none yet");
    }

    [Fact]
    public void A_registered_replica_is_live_while_its_current_process_can_be_reached()
    {
        Peers.StateOf(PartBench.EntryOf(1)).ShouldBe(ReplicaState.Live, "that is this one");
        Peers.StateOf(PartBench.EntryOf(2)).ShouldBe(ReplicaState.Away);
        _bench.Hear(PartBench.StatusOf(2));
        Peers.StateOf(PartBench.EntryOf(2)).ShouldBe(ReplicaState.Live);
        Peers.StateOf(PartBench.EntryOf(2) with { Incarnation = new(5) })
            .ShouldBe(ReplicaState.Away, "its next is not here");
        Peers.StateOf(PartBench.EntryOf(2) with { Forgotten = true }).ShouldBe(ReplicaState.Forgotten);
        Peers.StateOf(PartBench.EntryOf(1) with { Incarnation = new(5) })
            .ShouldBe(ReplicaState.Away, "that was an earlier one");
        Peers.MemberUnreachable("n2#2");
        Peers.StateOf(PartBench.EntryOf(2)).ShouldBe(ReplicaState.Away);
    }

    [Fact]
    public void Under_another_member_name_this_process_is_not_its_own_peer()
    {
        Peers.MemberUp("n1#7");
        Peers.HasMembers.ShouldBeTrue();
        Peers.Rename("n1#7");
        Peers.HasMembers.ShouldBeFalse();
        Peers.MemberUp("n1#7");
        (Peers.HasMembers, Peers.IsSelfUp).ShouldBe((false, true));
    }
}
