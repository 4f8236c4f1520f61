using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>Every step from every state, in recovery and out of it.</summary>
public sealed class LifecycleTests
{
    private static readonly LoadSource Former = new(VersionVector.Empty, 5);
    private static readonly LoadSource Next = new(VersionVector.Empty, 6);

    // From           | Complete   | Serve   | LoadFrom   | Rebuild      | Empty   | BeginSetAside; "-" is forbidden
    private static readonly string[] Table =
    [
        "SettingAside | -          | -       | -          | SettingAside | -       | SettingAside",
        "Joining      | CatchingUp | -       | Loading    | Joining      | Joining | SettingAside",
        "Loading      | CatchingUp | -       | Loading    | Joining      | Joining | -",
        "CatchingUp   | CatchingUp | Serving | CatchingUp | Joining      | Joining | -",
        "Serving      | Serving    | -       | -          | Joining      | -       | -",
    ];

    private static readonly Action<ReplicaStage>[] Steps =
    [
        static l => l.Complete(),
        static l => l.Serve(),
        static l => l.LoadFrom(Next),
        static l => l.Rebuild(),
        static l => l.Empty(entriesOnDisk: 0),
        static l => l.BeginSetAside(),
    ];

    public static TheoryData<string, int, string> Transitions(bool areAllowed)
    {
        var data = new TheoryData<string, int, string>();
        foreach (var row in Table.Select(static r => r.Split('|', StringSplitOptions.TrimEntries)))
        {
            foreach (var step in Enumerable.Range(0, Steps.Length).Where(i => areAllowed == (row[i + 1] != "-")))
                data.Add(row[0], step, areAllowed ? row[step + 1] : row[0]);
        }
        return data;
    }

    [Theory]
    [MemberData(nameof(Transitions), true)]
    public void A_step_leads_where_the_table_says(string from, int step, string to)
    {
        var (running, recovering) = (In(from), In(from));
        recovering.BeginRecovery();
        foreach (var stage in new[] { running, recovering })
        {
            Steps[step](stage);
            stage.IsRecovering.ShouldBe(stage == recovering);
            stage.IsServing.ShouldBe(stage == running && to == "Serving");
            stage.IsComplete.ShouldBe(to is "CatchingUp" or "Serving");
            stage.Source.ShouldBe(to == "Loading" ? Next : null);
            stage.EndRecovery();
            stage.State.GetType().Name.ShouldBe(to);
        }
    }

    [Theory]
    [MemberData(nameof(Transitions), false)]
    public void A_forbidden_step_fails_unless_a_log_is_replayed(string from, int step, string stays)
    {
        var stage = In(from);
        Should.Throw<CorruptStateException>(() => Steps[step](stage));
        stage.State.GetType().Name.ShouldBe(stays);

        stage.BeginRecovery();
        Should.NotThrow(() => Steps[step](stage));
    }

    [Fact]
    public void A_replica_with_unmerged_writes_must_not_serve()
    {
        var stage = In("CatchingUp");
        stage.HasUnmergedWrites = true;
        Should.Throw<CorruptStateException>(stage.Serve);
    }

    [Fact]
    public void Recovery_that_begins_twice_ends_once()
    {
        var stage = In("Serving");
        stage.BeginRecovery();
        stage.BeginRecovery();
        stage.EndRecovery();
        stage.IsServing.ShouldBeTrue();
    }

    private static ReplicaStage In(string state)
    {
        var stage = new ReplicaStage();
        if (state == "SettingAside")
            stage.BeginSetAside();
        if (state == "Loading")
            stage.LoadFrom(Former);
        if (state is "CatchingUp" or "Serving")
            stage.Complete();
        if (state == "Serving")
            stage.Serve();
        return stage;
    }
}
