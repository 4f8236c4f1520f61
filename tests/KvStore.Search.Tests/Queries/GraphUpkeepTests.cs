using KvStore.Commands.Tests.Routing;
using KvStore.Search.Live;

namespace KvStore.Search.Tests.Queries;

public sealed class GraphUpkeepTests : IDisposable
{
    private const string Vector = "VECTOR HNSW 10 TYPE UINT8 DIM 4 DISTANCE_METRIC L2 M 4 EF_CONSTRUCTION 16";
    private const string Create = $"FT.CREATE ../i PREFIX 1 d SCHEMA t TAG v {Vector}";
    private const string Nearest = "FT.SEARCH ../i \"*=>[KNN 1 @v $q]\" PARAMS 2 q 0123 NOCONTENT DIALECT 2";

    private SearchCluster _cluster = new(TestGroups.OfDefaultGroup("n1"));
    private string _node = "n1";

    private ManualHost Host => _cluster[_node];

    private bool HoldsWriters => _cluster.Groups[_node].Replica.Window.Indexes.IsFull;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Queries_are_answered_while_nothing_is_linked()
    {
        Host.HoldsGraphs = true;
        Ask(Create);
        Fill(0, 500);

        Ask("FT.SEARCH ../i @t:{x} LIMIT 0 0", Nearest).ShouldBe("500 1 d123");
        Ask("FT.INFO ../i").ShouldEndWith("unlinked_vectors 500");
        Ask("INFO search").ShouldContain("search_unlinked_vectors:500");
        Host.HoldsGraphs = false;
        Ask("FT.INFO ../i", Nearest).ShouldEndWith("unlinked_vectors 0 1 d123");
    }

    [Fact]
    public void The_unlinked_vectors_of_all_groups_are_added_up()
    {
        Use(new(groups: 2, replicas: 1), "g1-1");
        Ask(Create);
        _cluster.Hosts.ToList().ForEach(static host => host.HoldsGraphs = true);
        Fill(0, 700);

        Ask("FT.INFO ../i").ShouldEndWith("unlinked_vectors 700");
    }

    [Fact]
    public void Writers_wait_for_their_own_vectors_but_not_for_a_build()
    {
        Host.HoldsGraphs = true;
        Fill(0, 2_100);
        Ask(Create, Nearest);
        _cluster.Run(200);
        (HoldsWriters, Host.Service.IsBuilding).ShouldBe((false, true));

        Fill(2_100, GraphPacing.MaxDebt);
        HoldsWriters.ShouldBeTrue();
        Host.HoldsGraphs = false;
        _cluster.Step();
        (HoldsWriters, Host.Service.IsBuilding).ShouldBe((false, false));
    }

    [Fact]
    public void Unread_keys_close_the_window_before_search_has_a_turn()
    {
        Ask(Create, Nearest);
        var client = _cluster.Connect(_node);
        foreach (var lines in Writes(0, GraphPacing.MaxDebt).Chunk(100))
            client.Begin(lines).AwaitLines();

        HoldsWriters.ShouldBeTrue();
    }

    [Fact]
    public void Writers_wait_for_as_long_as_the_linking_advances_but_do_not_starve()
    {
        var pacing = new GraphPacing(_cluster.Groups[_node].Replica.Window.Indexes);
        pacing.Count(debt: GraphPacing.MaxDebt, linked: 0);
        pacing.Report(0);
        bool HoldsAfter(int linked)
        {
            var endMs = _cluster.Groups.Net.NowMs + 2_000;
            _cluster.Groups.RunUntil(() => _cluster.Groups.Net.NowMs >= endMs);
            pacing.Count(debt: 0, linked);
            pacing.Report(0);
            return HoldsWriters;
        }

        int[] progress = [1, 1, GraphPacing.MaxDebt, 1, 0, 0];
        Array.ConvertAll(progress, HoldsAfter).ShouldBe([true, true, false, true, true, false]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_after_an_added_field_uses_the_saved_graph_unless_it_is_damaged(bool isDamaged)
    {
        Use(TestGroups.OfDefaultGroup("n1", "n2", "n3"), "n3");
        Ask(Create);
        Fill(0, 300);
        Ask($"FT.ALTER ../i SCHEMA ADD w {Vector}", Nearest);
        _cluster.Run(1_000);
        var (store, loads, saves) = (Host.Saved, Host.Saved.Loads, Host.Saved.Saves);
        store.Files.Values.Single()[100] += (byte)(isDamaged ? 1 : 0);

        _cluster.Groups.Cluster.Crash(_cluster.Groups.Cluster[_node])();
        var replica = _cluster.Groups.Add(_cluster.Groups.Cluster[_node]);
        _cluster.RunUntil(() => replica.Ready && Host.Service.Figures is { Documents: 300, UnlinkedVectors: 0 });

        (store.Loads - loads, store.Rejections.Count, store.Saves - saves).ShouldBe(isDamaged ? (0, 1, 1) : (1, 0, 0));
        Ask("CONSISTENCY one", Nearest).ShouldBe("OK 1 d123");
    }

    [Fact]
    public void A_graph_is_saved_after_enough_changes_and_deleted_with_its_index()
    {
        Ask(Create);
        Fill(0, 300);
        Fill(300, 100);
        Host.Saved.Saves.ShouldBe(1);
        Fill(400, 100);
        Host.Saved.Saves.ShouldBe(2);

        Host.HoldsGraphs = true;
        Fill(500, 200);
        Ask("FT.DROPINDEX ../i");
        _cluster.Run(200);
        Host.HoldsGraphs = false;
        _cluster.Run(300);
        Host.Saved.Files.ShouldBeEmpty();
        Host.Service.Figures.ShouldBe(default);
    }

    private static IEnumerable<string> Writes(int first, int count) =>
        Enumerable.Range(first, count).Select(static n => $"HSET d{n} t x v {n:D4}");

    private void Use(TestGroups groups, string node)
    {
        _cluster.Dispose();
        (_cluster, _node) = (new(groups), node);
        _cluster.Run(2_000);
    }

    private string Ask(params string[] lines) => _cluster.Ask(_cluster.Connect(_node), lines);

    private void Fill(int first, int count)
    {
        foreach (var lines in Writes(first, count).Chunk(100))
            Ask(lines);
        _cluster.Run(300);
    }
}
