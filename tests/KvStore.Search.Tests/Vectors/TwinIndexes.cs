using KvStore.Search.Vectors;

namespace KvStore.Search.Tests.Vectors;

/// <summary>An HNSW index and a FLAT one with the same vectors.</summary>
internal sealed class TwinIndexes
{
    public const int Dimensions = 4;

    private const int Queries = 30;

    private readonly Random _random = new(1);
    private readonly VectorOptions _options;

    public TwinIndexes(int documents, Metric metric = Metric.L2, bool linksAtOnce = true)
    {
        var options = new VectorOptions(true, VectorType.Float32, Dimensions, metric) { M = 6, EfConstruction = 24 };
        (_options, LinksAtOnce) = (options, linksAtOnce);
        (Graph, Flat) = (VectorIndex.Create(options), VectorIndex.Create(options with { IsHnsw = false }));
        for (var id = 0; id < documents; id++)
            Set(id, Next());
    }

    public VectorIndex Graph { get; private set; }

    public Linker Linker => Graph.Linker!;

    public bool LinksAtOnce { get; set; }

    public Dictionary<int, byte[][]> Documents { get; } = [];

    public VectorIndex Flat { get; }

    public byte[] Next() => Blobs.Of([.. Enumerable.Range(0, Dimensions).Select(_ => _random.NextDouble() - 0.5)]);

    public void Set(int id, params byte[][] vectors)
    {
        Graph.Set(id, vectors);
        Flat.Set(id, vectors);
        Documents[id] = vectors;
        if (LinksAtOnce)
            Linker.Link();
    }

    public byte[] Save()
    {
        var file = new MemoryStream();
        GraphFile.Write(file, id: 1, Linker.Save());
        return file.ToArray();
    }

    /// <summary>Replaces the HNSW index with one that begins with a saved graph.</summary>
    public void Restart(byte[] file)
    {
        var saved = GraphFile.Read(new MemoryStream(file), id: 1);
        Graph = VectorIndex.Create(_options);
        foreach (var (id, vectors) in Documents.Reverse())
            Graph.Set(id, vectors);
        Linker.Restore(saved);
    }

    /// <summary>The share of the exact hits that the graph finds at the same distance, and its share of work.</summary>
    public (double Recall, double Work) Compare(Func<VectorIndex, byte[], Budget, List<(int, double)>> search)
    {
        var (walked, scanned, found, wanted) = (new Budget(), new Budget(), 0d, 0);
        for (var i = 0; i < Queries; i++)
        {
            var target = Next();
            var exact = search(Flat, target, scanned);
            found += search(Graph, target, walked).Intersect(exact).Count();
            wanted += exact.Count;
        }
        return (found / wanted, (double)walked.Steps / scanned.Steps);
    }

    public (double Recall, double Work) CompareNearest(int[]? among = null, Func<int, bool>? accepts = null) =>
        Compare((index, target, budget) => index.Nearest(target, 10, 12, among, accepts, budget));
}
