using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>Every step from every state, in recovery and out of it.</summary>
public sealed class LifecycleTests
{
    private static readonly LoadSource Former = new(VersionVector.Empty, 5);
    private static readonly LoadSource Next = new(VersionVector.Empty, 6);

    // From         | Complete    | Serve   | LoadFrom       | Rebuild    | Empty
    private static readonly string[] Table =
    [
        "bootstrapping      | catching up | serving | bootstrapping+ | rebuilding | bootstrapping",
        "bootstrapping from | catching up | serving | bootstrapping+ | rebuilding | bootstrapping",
        "catching up        | catching up | serving | catching up    | rebuilding | bootstrapping",
        "serving            | serving     | serving | serving        | rebuilding | bootstrapping",
        "rebuilding         | catching up | serving | rebuilding+    | rebuilding | rebuilding",
        "rebuilding from    | catching up | serving | rebuilding+    | rebuilding | rebuilding",
    ];

    private static readonly Action<ReplicaStage>[] Steps =
    [
        static l => l.Complete(),
        static l => l.Serve(),
        static l => l.LoadFrom(Next),
        static l => l.Rebuild(),
        static l => l.Empty(),
    ];

    public static TheoryData<string, int, string, bool> Transitions()
    {
        var data = new TheoryData<string, int, string, bool>();
        foreach (var row in Table.Select(static r => r.Split('|', StringSplitOptions.TrimEntries)))
        {
            for (var step = 0; step < Steps.Length; step++)
            {
                data.Add(row[0], step, row[step + 1], false);
                data.Add(row[0], step, row[step + 1], true);
            }
        }
        return data;
    }

    [Theory]
    [MemberData(nameof(Transitions))]
    public void A_step_leads_where_the_table_says(string from, int step, string to, bool inRecovery)
    {
        var lifecycle = In(from);
        if (inRecovery)
            lifecycle.BeginRecovery();
        Steps[step](lifecycle);
        lifecycle.IsRecovering.ShouldBe(inRecovery);
        if (inRecovery)
        {
            lifecycle.IsServing.ShouldBeFalse("it waits for its owner, whatever it does behind that");
            Name(((Recovering)lifecycle.State).Then).ShouldBe(to);
        }
        lifecycle.IsComplete.ShouldBe(to is "catching up" or "serving");
        lifecycle.Source.ShouldBe(to.EndsWith('+') ? Next : null);
        lifecycle.EndRecovery();
        Name(lifecycle.State).ShouldBe(to);
        lifecycle.IsServing.ShouldBe(to == "serving");
    }

    [Fact]
    public void A_replica_begins_with_a_keyspace_that_never_served() =>
        Name(new ReplicaStage().State).ShouldBe("bootstrapping");

    [Fact]
    public void Recovery_that_begins_twice_ends_once()
    {
        var lifecycle = In("serving");
        lifecycle.BeginRecovery();
        lifecycle.BeginRecovery();
        lifecycle.EndRecovery();
        Name(lifecycle.State).ShouldBe("serving");
        lifecycle.EndRecovery();
        Name(lifecycle.State).ShouldBe("serving");
    }

    private static ReplicaStage In(string state)
    {
        var lifecycle = new ReplicaStage();
        if (state == "catching up")
            lifecycle.Complete();
        if (state == "serving")
            lifecycle.Serve();
        if (state.StartsWith("rebuilding", StringComparison.Ordinal))
            lifecycle.Rebuild();
        if (state.EndsWith(" from", StringComparison.Ordinal))
            lifecycle.LoadFrom(Former);
        return lifecycle;
    }

    /// <summary>With a plus where it loads from <see cref="Next"/>.</summary>
    private static string Name(LifecycleState state) => state switch
    {
        Bootstrapping b => "bootstrapping" + (b.Source == Next ? "+" : b.Source is null ? "" : " from"),
        Rebuilding r => "rebuilding" + (r.Source == Next ? "+" : r.Source is null ? "" : " from"),
        CatchingUp => "catching up",
        Serving => "serving",
        _ => state.GetType().Name,
    };
}
