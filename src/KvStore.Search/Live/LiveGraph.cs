using KvStore.Search.Jobs;
using KvStore.Search.Model;
using KvStore.Search.Vectors;

namespace KvStore.Search.Live;

/// <summary>The background work for one HNSW field: it restores the saved graph, links points, and saves.</summary>
internal sealed class LiveGraph(LiveIndex index, Field vectorField, Linker linker, IGraphStore? store)
{
    /// <summary>About ten milliseconds, after which other graphs and waiting writers get their turn.</summary>
    private const int StepsPerSlice = 400_000;

    // A graph is saved once one in so many nodes has changed. That bounds both the bytes written for each change, and
    // the linking after a restart.
    private const int BusySaveRatio = 16;
    private const int IdleSaveRatio = 64;
    private const int MinUnsaved = 128;

    private readonly ulong _id = GraphFile.IdOf(index.Schema, vectorField);
    private bool _hasReadFile;

    // The points that were unlinked when the work began; null until then.
    private int? _buildSize;

    public LiveIndex Index => index;

    /// <summary>The slice that is queued or running.</summary>
    public Job? Job { get; set; }

    /// <summary>Its share of the node's totals, as of the last <see cref="Measure"/>.</summary>
    public (int Unlinked, int Debt, int Builds, long Linked) Figures { get; private set; }

    public bool HasWork => !index.IsRetired && linker.HasWork;

    /// <summary>False until the index has all its vectors, without which the saved graph cannot be checked.</summary>
    public bool TryBegin()
    {
        if (_buildSize is null && vectorField.Ordinal < index.BuiltFields)
        {
            _buildSize = linker.Unlinked;
            linker.ClearDebt();
        }

        return _buildSize is not null;
    }

    public void Measure()
    {
        var (unlinked, linked) = (index.IsRetired ? 0 : linker.Unlinked, linker.Linked);
        var debt = _buildSize is null ? 0 : Math.Min(linker.Debt, unlinked);
        Figures = (unlinked, debt, unlinked > 0 && linked < (_buildSize ?? int.MaxValue) ? 1 : 0, linked);
    }

    /// <summary>Does a slice of work. Unlike the other members, it runs off the store's thread.</summary>
    public void RunSlice()
    {
        if (!_hasReadFile)
        {
            _hasReadFile = true;
            store?.Read(_id, file => linker.Restore(GraphFile.Read(file, _id)));
        }

        linker.Link(StepsPerSlice);
        var ratio = linker.HasWork ? BusySaveRatio : IdleSaveRatio;
        if (store is null || linker.Unsaved < Math.Max(MinUnsaved, linker.Nodes / ratio))
            return;
        var nodes = linker.Save();
        var sizeBytes = linker.Nodes * (sizeof(ulong) + (2L * vectorField.Vector!.M * sizeof(int)));
        store.Write(_id, sizeBytes, file => GraphFile.Write(file, _id, nodes));
    }
}
