namespace KvStore.Search.Tests.Vectors;

public sealed class LinkerTests
{
    private const int Size = 1_000;

    [Fact]
    public void Memory_is_counted_as_if_the_linker_had_caught_up()
    {
        var twins = new TwinIndexes(Size, linksAtOnce: false);
        var bytes = twins.Graph.Bytes;
        twins.Linker.Link();
        twins.Graph.Bytes.ShouldBe(bytes);

        for (var id = 0; id < Size; id += 2)
            twins.Set(id);
        twins.Linker.Nodes.ShouldBe(Size);
        twins.Graph.Bytes.ShouldBeLessThan(bytes * 6 / 10);
    }

    [Fact]
    public void A_mass_deletion_costs_no_more_than_linking_the_rest()
    {
        var twins = new TwinIndexes(Size, linksAtOnce: false);
        var buildSteps = twins.Linker.Link();
        for (var id = Size / 5; id < Size; id++)
            twins.Set(id);

        twins.Linker.Link().ShouldBeLessThan(buildSteps / 5);
        twins.Linker.Nodes.ShouldBe(Size / 5);
    }

    [Fact]
    public void An_unchanged_graph_is_restored_link_for_link_without_a_distance()
    {
        var twins = new TwinIndexes(Size);
        var file = twins.Save();
        twins.Restart(file);

        twins.Linker.Link().ShouldBe(1);
        twins.Save().ShouldBe(file);
    }

    [Fact]
    public void A_few_changes_since_the_save_take_a_few_steps()
    {
        var twins = new TwinIndexes(Size, linksAtOnce: false);
        var (buildSteps, file) = (twins.Linker.Link(), twins.Save());
        for (var id = 0; id < Size / 100; id++)
            twins.Set(id, twins.Next());
        twins.Restart(file);

        twins.Linker.Link().ShouldBeLessThan(buildSteps / 10);
        twins.Linker.Nodes.ShouldBe(Size);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Recall_holds_if_scattered_vectors_or_a_whole_region_have_gone_since_the_save(bool isRegion)
    {
        var twins = new TwinIndexes(2 * Size, linksAtOnce: false);
        twins.Linker.Link();
        var file = twins.Save();
        foreach (var (id, vectors) in twins.Documents.ToList())
        {
            if (isRegion ? Math.Abs(BitConverter.ToSingle(vectors[0])) < 0.22 : id % 20 < 9)
                twins.Set(id);
        }
        twins.Restart(file);
        twins.Linker.Link();

        var (recall, work) = twins.CompareNearest();
        recall.ShouldBeGreaterThan(0.95);
        work.ShouldBeLessThan(0.4);
    }

    [Fact]
    public void Answers_match_a_scan_however_changes_linking_saving_and_restarts_interleave()
    {
        var (twins, random, recalls) = (new TwinIndexes(Size), new Random(TestSeed.Value), new List<double>());
        List<byte[]> files = [twins.Save()];
        twins.LinksAtOnce = false;
        for (var round = 0; round < 200; round++)
        {
            Change(twins, random, round);
            twins.Linker.Link(random.Next(3) * random.Next(150_000));
            if (random.Next(4) == 0)
                files.Add(twins.Save());
            if (random.Next(8) == 0)
                twins.Restart(files[^random.Next(1, Math.Min(files.Count, 3) + 1)]);
            recalls.Add(Check(twins, twins.Next()));
        }

        ShouldSettle(twins, recalls);
    }

    [Fact]
    public async Task Changes_and_searches_run_beside_the_linking_thread()
    {
        var (twins, random, recalls) = (new TwinIndexes(Size), new Random(TestSeed.Value), new List<double>());
        twins.LinksAtOnce = false;
        for (var round = 0; round < 100; round++)
        {
            Change(twins, random, round);
            var linking = Task.Factory.StartNew(
                () => (twins.Linker.Link(), twins.Save()), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
            for (var i = 0; i < 10; i++)
            {
                twins.Set(random.Next(Size), twins.Next());
                recalls.Add(Check(twins, twins.Next()));
            }
            await linking;
        }

        ShouldSettle(twins, recalls);
    }

    [Fact]
    public void A_search_survives_the_removal_and_replacement_of_the_nodes_on_its_path()
    {
        var (twins, random, recalls) = (new TwinIndexes(Size), new Random(TestSeed.Value), new List<double>());
        twins.LinksAtOnce = false;
        for (var round = 0; round < 30; round++)
        {
            var target = twins.Next();
            foreach (var (id, _) in twins.Flat.Nearest(target, 40, 0, null, null, new Budget()))
                twins.Set(random.Next(2) == 0 ? id : Size + id, twins.Next());
            recalls.Add(Check(twins, target, _ => random.Next(4) > 0 || twins.Linker.Link(random.Next(20_000)) >= 0));
        }

        ShouldSettle(twins, recalls);
    }

    // Now and then nearly all documents go, and then return.
    private static void Change(TwinIndexes twins, Random random, int round)
    {
        var isMass = round % 50 is 30 or 33;
        for (var left = isMass ? random.Next(Size, 3 * Size) : random.Next(40); left > 0; left--)
        {
            twins.Set(random.Next(Size), (round % 50 == 30 ? 0 : random.Next(10)) switch
            {
                0 => [],
                1 => [twins.Next(), twins.Next()],
                2 => twins.Documents.GetValueOrDefault(random.Next(Size), []),
                _ => [twins.Next()],
            });
        }
    }

    // Only the choice of the hits may differ. Returns the recall.
    private static double Check(TwinIndexes twins, byte[] target, Func<int, bool>? accepts = null)
    {
        var found = twins.Graph.Nearest(target, 10, 20, null, accepts, new Budget());
        var exact = twins.Flat.Nearest(target, 10, 20, null, null, new Budget());
        found.Count.ShouldBeGreaterThanOrEqualTo(Math.Min(10, exact.Count));
        found.ShouldBe(twins.Flat.Nearest(target, Size, 0, found.ConvertAll(static h => h.Id), null, new Budget()));
        var within = twins.Graph.Within(target, exact[^1].Distance, 0.01, new Budget());
        within.ShouldBeSubsetOf(exact);
        return (double)found.Intersect(within).Count() / exact.Count;
    }

    private static void ShouldSettle(TwinIndexes twins, List<double> recalls)
    {
        recalls.Average().ShouldBeGreaterThan(0.97);
        twins.Linker.Link();
        var points = twins.Documents.Values.SelectMany(static vectors => vectors).Distinct().Count();
        (twins.Linker.Nodes, twins.Linker.Unlinked, twins.Linker.Debt).ShouldBe((points, 0, 0));
    }
}
