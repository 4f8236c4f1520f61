using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Membership;

/// <summary>Who is registered, and what each of them said last under which registry.</summary>
public sealed class RegistrationsTests
{
    private readonly PartBench _bench = new(durable: true);

    private Registrations Registrations => _bench.Registrations;

    [Fact]
    public void A_replica_is_agreed_when_it_is_registered_and_knows_the_same_registry()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2));
        Registrations.IsAgreed(new(2)).ShouldBeFalse("it has said nothing");
        Note(Agreeing(2) with { Registry = 99 }).ShouldBeTrue();
        Registrations.IsAgreed(new(2)).ShouldBeFalse("it knows another registry");
        Note(Agreeing(2)).ShouldBeTrue();
        Registrations.IsAgreed(new(2)).ShouldBeTrue();
        Registrations.IsAgreed(new(3)).ShouldBeFalse("it is not registered");

        Registrations.Set(PartBench.RegistryOf(1, 2, 3));
        Registrations.IsAgreed(new(2)).ShouldBeFalse("it has not said yet that it knows of the change");
    }

    [Fact]
    public void What_the_former_process_of_a_store_said_agrees_to_nothing_for_the_next()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2));
        var next = Registrations.Registry.With(PartBench.EntryOf(2) with { Incarnation = new(5), Clock = 2 });
        Note(Agreeing(2) with { Registry = next.Hash });
        Registrations.Set(next);
        Registrations.ReportOf(new(20)).ShouldNotBeNull("of one that is away it stays as it was");
        Registrations.IsAgreed(new(5)).ShouldBeFalse();
        Registrations.IsAgreed(new(2)).ShouldBeFalse();
    }

    [Fact]
    public void Only_the_current_process_of_a_registered_store_is_noted()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2).With(PartBench.EntryOf(4)).Forget(new(40)));
        Note(Agreeing(2)).ShouldBeTrue();
        Note(Agreeing(3)).ShouldBeFalse("it is not registered");
        Note(Agreeing(4)).ShouldBeFalse("it is forgotten");
        Note(Agreeing(5) with { ReplicaId = new(20) }).ShouldBeFalse("another process is registered for that store");
    }

    [Fact]
    public void A_report_takes_the_place_of_the_one_before_it()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2));
        var first = Agreeing(2);
        Registrations.Note(first, out var before).ShouldBeTrue();
        before.ShouldBeNull();
        _bench.Pass(500);
        Registrations.Note(Agreeing(2), out before).ShouldBeTrue();
        before.ShouldBe(new ReplicaReport(first, ReceivedMs: PartBench.StartMs));
        Registrations.ReportOf(new(20))!.ReceivedMs.ShouldBe(PartBench.StartMs + 500);
    }

    [Fact]
    public void All_have_agreed_when_each_of_the_others_has()
    {
        Registrations.Set(PartBench.RegistryOf(2));
        Registrations.AgreedReports().ShouldBeNull("this one is not registered itself");
        Registrations.Set(PartBench.RegistryOf(1, 2, 3));
        Note(Agreeing(2));
        Registrations.AgreedReports().ShouldBeNull("the third has said nothing");
        Note(Agreeing(3));
        Registrations.AgreedReports()!.Select(static r => r.Status.Name).ShouldBe(["n2", "n3"]);

        Registrations.Set(PartBench.RegistryOf(1));
        Registrations.AgreedReports().ShouldBeEmpty("nobody else is registered");
    }

    [Fact]
    public void Mutations_are_held_by_the_registered_when_one_says_so_under_the_same_registry()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2, 3));
        var held = PartBench.VectorOf(7, 5, 50);
        Note(Agreeing(2) with { Applied = held, Registry = 99 });
        Registrations.IsHeldByRegistered(new(7), 5).ShouldBeFalse("it may have taken them of one that is gone");
        Note(Agreeing(3) with { Applied = held });
        Registrations.IsHeldByRegistered(new(7), 5).ShouldBeTrue();
        Registrations.IsHeldByRegistered(new(7), 6).ShouldBeFalse();
        Registrations.IsHeldByRegistered(new(8), 1).ShouldBeFalse();
    }

    [Fact]
    public void Another_registry_is_logged_told_at_once_and_drops_what_those_said_who_are_not_in_it()
    {
        Registrations.Set(PartBench.RegistryOf(1, 2, 3));
        Note(Agreeing(2));
        Note(Agreeing(3));
        _bench.Pass(500);
        _bench.Context.NextStatusMs = 700;
        Registrations.Set(PartBench.RegistryOf(1, 2, 3)).ShouldBeFalse("it is the same");
        _bench.Context.NextStatusMs.ShouldBe(700);

        var registry = Registrations.Registry.Forget(new(20));
        Registrations.Set(registry).ShouldBeTrue();
        Registrations.ReportOf(new(20)).ShouldBeNull("it is forgotten");
        Registrations.ReportOf(new(30)).ShouldNotBeNull();
        _bench.Context.NextStatusMs.ShouldBe(0);
        Registrations.ChangedMs.ShouldBe(PartBench.StartMs + 500);
        _bench.Log.Flush();
        _bench.Context.Outbox.Items.OfType<RegistryItem>().Count().ShouldBe(2);

        Registrations.Set(PartBench.RegistryOf(1, 2));
        Registrations.ReportOf(new(30)).ShouldBeNull("it is unknown");
    }

    [Fact]
    public void An_origin_is_gone_unless_it_is_this_one_or_a_registered_process()
    {
        Registrations.Set(PartBench.RegistryOf(2, 3).Forget(new(30)));
        Registrations.IsGone(new(1)).ShouldBeFalse();
        Registrations.IsGone(new(2)).ShouldBeFalse();
        Registrations.IsGone(new(3)).ShouldBeTrue();
        Registrations.IsGone(new(4)).ShouldBeTrue();
    }

    [Fact]
    public void Of_what_an_earlier_process_knew_the_later_generation_counts_and_within_one_all()
    {
        Registrations.Restore(PartBench.RegistryOf(2));
        Registrations.Restore(PartBench.RegistryOf(3));
        Registrations.Registry.Entries.Count.ShouldBe(2);
        Registrations.Restore(ReplicaRegistry.Begin(8).With(PartBench.EntryOf(4)));
        Registrations.Registry.Entries.ShouldHaveSingleItem().Name.ShouldBe("n4");
    }

    private bool Note(ReplicaStatus status) => Registrations.Note(status, out _);

    private ReplicaStatus Agreeing(int number) =>
        PartBench.StatusOf(number) with { Registry = Registrations.Registry.Hash };
}
