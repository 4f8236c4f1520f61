using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Tiering;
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

    private readonly IndexingParts _parts;
    private readonly List<Job> _readers = [];
    private readonly List<ReindexedKeys> _watches = [];
    private Job? _writer;
    private long _wanted;
    private long _batches;
    private long _countedBytes;

    public LiveIndex(IndexSchema schema, IndexingParts parts)
    {
        (Schema, KnownFields, _parts, Documents) = (schema, schema.Fields.Count, parts, new(schema));
        Backlog = new(new(schema), parts.Data, parts.NewFetches, Keyspace, Wake);
        Backlog.BeginScan(parts.Scans);
    }

    public IndexSchema Schema { get; private set; }

    public IKeyspace Keyspace => _parts.Keyspace;

    public DocumentReader Reader => Backlog.Reader;

    public Backlog Backlog { get; }

    public PendingChanges Pending { get; } = new();

    /// <summary>Read it only while <see cref="IsReadable"/>, or in a job that <see cref="AddReader"/> has.</summary>
    public DocumentIndex Documents { get; }

    /// <summary>The position in <see cref="ChangedKeys"/> of the last key that is in <see cref="Documents"/>.</summary>
    public long Applied { get; private set; }

    /// <summary>How many fields <see cref="Documents"/> has, once it is readable.</summary>
    public int KnownFields { get; private set; }

    /// <summary>How many of the first fields cover the keys that existed before them.</summary>
    public int BuiltFields { get; private set; }

    /// <summary>The sizes and failures as of the last batch.</summary>
    public IndexFigures Figures { get; private set; } = new(0, 0, 0, 0, 0, 0, null, null, 0);

    public long Bytes => IsRetired ? 0 : Figures.Bytes + Backlog.Bytes;

    /// <summary>The number of queries.</summary>
    public long Uses { get; set; }

    /// <summary>True once it no longer follows the data.</summary>
    public bool IsRetired { get; private set; }

    /// <summary>True while it is in <see cref="IndexingParts.Busy"/>.</summary>
    public bool IsBusy { get; private set; }

    public bool IsReadable => _writer is null;

    public bool HasReaders => _readers.Count > 0;

    /// <summary>About how many keys it is behind the data.</summary>
    public long Lag => LagOf(Schema.Fields.Count);

    public bool IsBuilding => BuiltFields < Schema.Fields.Count;

    /// <summary>True while its build pauses for lack of memory.</summary>
    public bool IsOutOfMemory => Backlog.IsScanAbandoned;

    /// <summary>The share of its keys that are indexed, from 0 to 1.</summary>
    public double Progress => Lag == 0 ? 1 : (double)Figures.Documents / (Figures.Documents + Lag);

    /// <summary>True if <see cref="TakeTurn"/> would start a batch.</summary>
    public bool HasWork => !IsRetired && IsReadable && !HasReaders && (HasDueChanges || HasBuildWork);

    /// <summary>True if the next batch would advance its build.</summary>
    public bool HasBuildWork => Backlog.HasScanned || KnownFields < Schema.Fields.Count;

    private bool HasDueChanges => !Backlog.ChangesAwaitDisk
        && (Applied < _wanted || Backlog.Changed.Count >= KeysPerBatch || Backlog.HasExpired());

    /// <summary>About how many keys its first fields are behind the data.</summary>
    public long LagOf(int fields) =>
        Backlog.Changed.Added - Applied + (fields > BuiltFields ? Math.Max(Backlog.Unscanned, 1) : 0);

    /// <inheritdoc cref="IndexingParts.NewFetches"/>
    public KeyFetches NewFetches() => _parts.NewFetches();

    /// <summary>Queues a changed key. Returns by about how much more the index will change.</summary>
    public long Note(in StorageKey name, in Change change)
    {
        var isUnindexed = change.Kind == ChangeKind.Written && name.Collection == KeyType.Hash
            && !Reader.ReadsField(name.Member);
        var before = Pending.IndexBytes;
        if (Backlog.Changed.Add(name.Key, isUnindexed))
        {
            Pending.AddKey(maxValues: Schema.IsJson ? 1 : Schema.Fields.Count);
            _parts.Graphs.Pacing.OnWrite(this);
        }

        if (!isUnindexed && name.Collection == Reader.Type)
            Pending.AddValue(change.Entry.Length);
        Wake();
        return Pending.IndexBytes - before;
    }

    /// <summary>Takes a schema that only adds fields, and reads all keys again. The old fields stay usable.</summary>
    public bool TryExtend(IndexSchema schema)
    {
        if (!schema.Extends(Schema))
            return false;
        (Schema, Backlog.Reader, Figures) = (schema, new(schema), Figures with { Failures = 0 });
        Backlog.BeginScan(_parts.Scans);
        Wake();
        return true;
    }

    /// <summary>Stops a build that would exhaust the machine's memory, and begins it again once it may fit.</summary>
    public void FitBuildToMemory()
    {
        if (IsRetired || Backlog is { RunningScan: null, IsScanAbandoned: false })
            return;
        if (!_parts.Data.Writes.Derived.HasRoomToBuild(Figures.Bytes, _parts.Data.MemoryBytes))
            Backlog.EndScan(isAbandoned: true);
        else if (IsOutOfMemory)
            Backlog.BeginScan(_parts.Scans);
    }

    public void Retire()
    {
        IsRetired = true;
        Backlog.EndScan();
        _parts.Graphs.OnRetired(this);
        Wake();
    }

    /// <summary>Has the keys that have changed so far indexed without delay. Returns their last position.</summary>
    public long WantAll()
    {
        Wake();
        return _wanted = Backlog.Changed.Added;
    }

    /// <summary>Asks for a batch. The result says whether one has been applied since, or none is needed.</summary>
    public Func<bool> NextBatch()
    {
        var (position, batches) = (WantAll(), _batches);
        return () => _batches > batches || (Applied >= position && !HasBuildWork);
    }

    /// <summary>Keeps the index unchanged until a job is done.</summary>
    public void AddReader(Job job)
    {
        if (!job.IsDone)
            _readers.Add(job);
        Wake();
    }

    /// <summary>Collects the keys of all later batches, until a query is over.</summary>
    public ReindexedKeys Watch(Func<bool> isOver)
    {
        _watches.RemoveAll(static watch => watch.IsOver);
        _watches.Add(new(isOver));
        Wake();
        return _watches[^1];
    }

    /// <summary>Does a slice of work for a query. The keyspace must have no uncommitted write.</summary>
    public void Advance()
    {
        if (Backlog.RunningScan is { } scan)
            _parts.Scans.Step(scan);
        WantAll();
        if (HasWork)
            TakeTurn();
        _parts.Batches.Flush();
    }

    /// <summary>Starts a batch, if it <see cref="HasWork"/>. The caller flushes the turn's batches.</summary>
    public void TakeTurn()
    {
        try
        {
            if (Backlog.HasExpired())
            {
                Backlog.AddExpired();
                WantAll();
            }

            StartBatch();
        }
        catch
        {
            // Keys may have been taken and not indexed.
            Retire();
            throw;
        }
    }

    /// <summary>Takes note of the jobs that are done. If a batch has failed, it retires and throws.</summary>
    public void Collect()
    {
        _readers.RemoveAll(static job => job.IsDone);
        _watches.RemoveAll(static watch => watch.IsOver);
        if (IsRetired || _writer is not { IsDone: true } writer)
            return;
        if (writer.Error is not null)
            Retire();
        writer.ThrowIfFailed();
        var (added, left) = (Backlog.Changed.Added, Backlog.Changed.Count);
        Pending.Shrink((double)left / Math.Max(added - Applied, 1), Documents.Bytes / Math.Max(Documents.Count, 1));
        (_writer, Applied, _batches) = (null, added - left, _batches + 1);
        if (Backlog is { RunningScan: null, IsScanAbandoned: false })
            BuiltFields = Schema.Fields.Count;
        Figures = Figures with
        {
            Documents = Documents.Count,
            Terms = Documents.Terms,
            Bytes = Documents.Bytes,
            VectorBytes = Documents.VectorBytes,
        };
        _parts.Graphs.OnBatch(this);
        FitBuildToMemory();
    }

    /// <summary>Blocks until the index is readable.</summary>
    public void FinishBatch()
    {
        _writer?.Run();
        Collect();
    }

    /// <summary>By how much <see cref="Bytes"/> has grown since the last call.</summary>
    public long Recount()
    {
        (var before, _countedBytes) = (_countedBytes, Bytes);
        return _countedBytes - before;
    }

    /// <summary>Stops being busy if a turn has nothing to do for it.</summary>
    public bool TryRest()
    {
        IsBusy = !IsRetired
            && (!IsReadable || HasReaders || _watches.Count + Backlog.Changed.Count > 0
                || Backlog.ScanAwaitsDisk || HasWork);
        return !IsBusy;
    }

    private void Wake()
    {
        if (!IsBusy)
            _parts.Busy.Add(this);
        IsBusy = true;
    }

    private void StartBatch()
    {
        var budget = new Budget();
        var documents = Backlog.ReadBatch(KeysPerBatch, Documents, budget);
        foreach (var document in documents)
        {
            if (document is { Failure: { } failure, Key: var key })
                Figures = Figures with { Failures = Figures.Failures + 1, LastFailure = failure, LastFailedKey = key };
        }

        List<string>? keys = null;
        foreach (var watch in _watches)
            watch.Add(keys ??= documents.ConvertAll(static document => document.Key));
        (var extended, KnownFields) = (KnownFields < Schema.Fields.Count ? Schema : null, Schema.Fields.Count);
        var steps = (documents.Count == 0 ? 0 : budget.Steps) + (extended is null ? 0 : Documents.StepsToExtend);
        _writer = new(() =>
        {
            if (extended is not null)
                Documents.Extend(extended);
            Documents.Apply(CollectionsMarshal.AsSpan(documents));
        });
        _parts.Batches.Add(_writer, steps);
        Collect();
    }
}
