using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Search.Documents;
using KvStore.Search.Indexing;
using KvStore.Search.Jobs;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Live;

/// <summary>
/// Keeps a <see cref="DocumentIndex"/> up to date with committed data. At any time either one batch is applied or
/// queries read it, so it needs no lock. Used on the store's turn.
/// </summary>
internal sealed class LiveIndex
{
    /// <summary>Fewer changed keys wait for a query or a tick, since each batch wakes two threads.</summary>
    public const int KeysPerBatch = 1024;

    /// <summary>An insertion into a graph takes up to a millisecond, and queries wait for the whole batch.</summary>
    private const int KeysPerGraphBatch = 32;

    /// <summary>A millisecond or two of reading.</summary>
    private const int StepsPerBatch = 100_000;

    /// <summary>A batch that was this cheap to read is applied faster than another thread wakes up.</summary>
    private const int InlineSteps = 1_000;

    private readonly ISearchHost _host;
    private readonly bool _hasGraph;
    private readonly List<Job> _readers = [];
    private readonly List<ReindexedKeys> _watches = [];
    private Job? _writer;
    private long _wanted;

    public LiveIndex(IndexSchema schema, ReplicaData data, IKeyspace keyspace, ISearchHost host)
    {
        (Schema, Keyspace, _host) = (schema, keyspace, host);
        (Reader, Documents) = (new(schema), new(schema));
        Backlog = new(Reader, schema.IsJson ? KeyType.Json : KeyType.Hash, data, keyspace);
        _hasGraph = schema.Fields.Any(static field => field.Vector is { IsHnsw: true });
    }

    public IndexSchema Schema { get; }

    public IKeyspace Keyspace { get; }

    public DocumentReader Reader { get; }

    public Backlog Backlog { get; }

    /// <summary>Read it only while <see cref="IsReadable"/>, or in a job that <see cref="AddReader"/> has.</summary>
    public DocumentIndex Documents { get; }

    /// <summary>The position in <see cref="ChangedKeys"/> of the last key that is in <see cref="Documents"/>.</summary>
    public long Applied { get; private set; }

    /// <summary>The sizes and failures as of that key.</summary>
    public IndexFigures Figures { get; private set; } = new(0, 0, 0, 0, 0, 0, null, null, 0);

    /// <summary>The number of queries.</summary>
    public long Uses { get; set; }

    /// <summary>True once it no longer follows the data.</summary>
    public bool IsRetired { get; set; }

    public bool IsReadable => _writer is null;

    public bool HasReaders => _readers.Count > 0;

    /// <summary>True if the current readers must stop, because they have held up other queries for too long.</summary>
    public bool StopsReaders { get; set; }

    /// <summary>About how many keys it is behind the data.</summary>
    public long Lag => Backlog.Changed.Added - Applied + Backlog.Unscanned;

    /// <summary>True until it has the keys that existed before it.</summary>
    public bool IsBuilding => Applied < (Backlog.ScannedUpTo ?? long.MaxValue);

    /// <summary>The share of its keys that are indexed, from 0 to 1.</summary>
    public double Progress => Lag == 0 ? 1 : (double)Figures.Documents / (Figures.Documents + Lag);

    /// <summary>True if <see cref="Advance"/> would do something.</summary>
    public bool HasWork => Backlog.NeedsStep || MayStartBatch;

    private bool MayStartBatch =>
        IsReadable && !HasReaders && (Applied < _wanted || Backlog.Changed.Count >= KeysPerBatch);

    /// <summary>Has the keys that have changed so far indexed without delay. Returns their last position.</summary>
    public long WantAll() => _wanted = Backlog.Changed.Added;

    /// <summary>Keeps the index unchanged until a job is done.</summary>
    public void AddReader(Job job)
    {
        if (!job.IsDone)
            _readers.Add(job);
    }

    /// <summary>Collects the keys of all later batches, until a query is over.</summary>
    public ReindexedKeys Watch(Func<bool> isOver)
    {
        _watches.RemoveAll(static watch => watch.IsOver);
        _watches.Add(new(isOver));
        return _watches[^1];
    }

    /// <summary>Does a slice of work. The keyspace must have no uncommitted write.</summary>
    public void Advance()
    {
        try
        {
            if (Backlog.NeedsStep)
            {
                Backlog.Step();
                WantAll();
            }

            if (MayStartBatch)
                StartBatch();
        }
        catch
        {
            // Keys may have been taken and not indexed.
            IsRetired = true;
            throw;
        }
    }

    /// <summary>Takes note of the jobs that are done. If a batch has failed, it retires and throws.</summary>
    public void Collect()
    {
        _readers.RemoveAll(static job => job.IsDone);
        _watches.RemoveAll(static watch => watch.IsOver);
        StopsReaders &= HasReaders;
        if (_writer is not { IsDone: true } writer)
            return;
        IsRetired |= writer.Error is not null;
        writer.ThrowIfFailed();
        (_writer, Applied) = (null, Backlog.Changed.Added - Backlog.Changed.Count);
        Figures = Figures with
        {
            Documents = Documents.Count,
            Terms = Documents.Terms,
            Bytes = Documents.Bytes,
            VectorBytes = Documents.VectorBytes,
        };
    }

    /// <summary>Blocks until the index is readable.</summary>
    public void FinishBatch()
    {
        _writer?.Run();
        Collect();
    }

    private void StartBatch()
    {
        var count = Math.Min(Backlog.Changed.Count, _hasGraph ? KeysPerGraphBatch : KeysPerBatch);
        var (documents, budget) = (new List<Document>(count), new Budget());
        while (documents.Count < count && budget.Steps < StepsPerBatch)
        {
            documents.Add(Backlog.ReadNext(budget));
            if (documents[^1] is { Failure: { } failure, Key: var key })
                Figures = Figures with { Failures = Figures.Failures + 1, LastFailure = failure, LastFailedKey = key };
        }

        List<string>? keys = null;
        foreach (var watch in _watches)
            watch.Add(keys ??= documents.ConvertAll(static document => document.Key));
        _writer = new(() => Documents.Apply(CollectionsMarshal.AsSpan(documents)));
        if (budget.Steps <= InlineSteps && !_hasGraph)
            FinishBatch();
        else
            _host.Offload(_writer.Run, isIndexing: true);
    }
}
