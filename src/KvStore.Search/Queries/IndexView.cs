using KvStore.Search.Indexing;
using KvStore.Search.Live;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

// A query waits until the backlog is indexed as far as it reached when the query began. It therefore sees what a GET
// would, and never a partial index. After FT.ALTER, only the queries that use a new field wait until all keys have been
// read again.
//
// Two kinds of query cannot wait: one in a transaction or script, and one that follows a long query which holds up the
// next batch. They put the backlog's keys into a temporary index, hide those keys in the main one, and merge the hits.
// If the backlog is too large for that, the first kind gets INDEXING, and the second waits. A selection that keeps
// writes waiting for too long begins again in pages, unless it has a vector clause.
//
// The backlog remembers the keys whose cold values could not be read, and reads them again each second and for each
// query. If one that the user may see is still unreadable, the query fails, because that key might match.
//
// Values are loaded from the keyspace, and a hit that has changed since its selection is tested again (HitFinder). So a
// query that has waited sees each document as it was at some time during the query, but may see only a part of a
// concurrent transaction.

/// <summary>Asks an index about its visible documents, on any thread.</summary>
internal delegate T Question<out T>(DocumentIndex documents, Func<string, bool>? isVisible, Budget budget);

/// <summary>One query's access to a live index. It sees every write that came before the query.</summary>
/// <param name="index">The index.</param>
/// <param name="run">The query.</param>
/// <param name="isVisible">See <see cref="Visibility"/>.</param>
/// <param name="isCommitted">False if the keyspace has writes that may be undone.</param>
internal sealed class IndexView(LiveIndex index, QueryRun run, Func<string, bool>? isVisible, bool isCommitted)
{
    /// <summary>A query in a transaction or script reads the backlog itself, if it has at most so many keys.</summary>
    private const int MaxOverlayKeys = 50_000;

    /// <summary>After this, so does a query behind a long one that keeps the index from changing.</summary>
    private const int OverlayAfterMs = 50;

    /// <summary>After this, a question that can also be asked in pages gives up if writes wait for it.</summary>
    private const int GiveUpAfterMs = 100;

    private readonly long _beganAtMs = index.Keyspace.NowMs;
    private ReindexedKeys? _reindexed;
    private long? _position;
    private (long? Applied, double SinceMs) _heldUp;
    private bool _hasPaged;

    // Set on the store's turn, and read by a job.
    private volatile bool _givesUp;

    public LiveIndex Index => index;

    public QueryRun Run => run;

    /// <summary>How many of the first fields the query reads. It does not wait for later ones to be built.</summary>
    public int NeededFields { get; init; } = index.Schema.Fields.Count;

    /// <summary>True if the query only reports on the index, and so must work while that lacks keys.</summary>
    public bool IgnoresUnreadable { get; set; }

    private bool NeedsScan => NeededFields > index.BuiltFields;

    public bool IsVisible(string key) => isVisible?.Invoke(key) != false;

    /// <summary>Whether the index has every write that came before the query. If not, this asks for them.</summary>
    public bool HasCaughtUp()
    {
        if (_position is null && !NeedsScan && !index.Backlog.HasExpired(_beganAtMs))
            _position = index.WantAll();
        return index.Applied >= _position;
    }

    /// <summary>Starts to bring the index up to date. The result says whether it may be asked.</summary>
    public Until CatchUp()
    {
        if (_position is null && !IgnoresUnreadable)
            index.Backlog.AddUnreadable();
        if (!run.MayWait)
            index.FinishBatch();
        if (!HasCaughtUp() && isCommitted && !run.IsTimeUp)
            index.Advance();
        if (!run.MayWait)
            index.FinishBatch();
        // Overlapping queries of the old fields would otherwise starve the build of a new one.
        var isBuildServed = index.HasReaders && index.HasBuildWork ? index.NextBatch() : static () => true;
        return () => index.IsReadable
            && (!run.MayWait || (HasCaughtUp() ? isBuildServed() : HeldUpMs() >= OverlayAfterMs));
    }

    /// <summary>
    /// Asks the index once it is up to date. The answers are about different documents. There are none if it gave up.
    /// </summary>
    public IEnumerable<Until> Ask<T>(Question<T> question, List<T> answers, bool mayGiveUp = false)
    {
        run.Delay = DescribeLag;
        yield return CatchUp();
        var overlay = HasCaughtUp() ? [] : ReadUnindexed();
        if (overlay is null)
            yield return run.MayWait ? IsUpToDate : throw new SearchException(DescribeLag());
        (overlay, run.Delay, _givesUp) = (overlay ?? [], null, false);
        (_reindexed ??= index.Watch(() => run.IsOver)).Clear();
        var replaced = overlay.Count == 0 ? null : overlay.Select(static d => d.Key).ToHashSet(StringComparer.Ordinal);
        RequireAllKeys(replaced);
        var shows = replaced is null ? isVisible : key => !replaced.Contains(key) && IsVisible(key);
        var job = run.Compute(budget =>
        {
            answers.Clear();
            if (overlay.Count > 0)
                answers.Add(AskAbout(overlay, question, budget, index.Documents));
            answers.Add(question(index.Documents, shows, budget));
        }, () => _givesUp);
        index.AddReader(job);
        var giveUpAtMs = mayGiveUp ? run.ElapsedMs + GiveUpAfterMs : double.PositiveInfinity;
        yield return () => job.IsDone || (run.ElapsedMs >= giveUpAtMs && index.Lag > 0);
        _givesUp = !job.IsDone;
        yield return () => job.IsDone;
        if (_givesUp && job.Error is TimeoutException)
            answers.Clear();
        else
            job.ThrowIfFailed();
    }

    /// <summary>Replaces the answers with a page of matches. Other clients and writes come between two pages.</summary>
    public IEnumerable<Until> AskPage(Selection selection, int from, int count, List<(List<Hit>, int?)> answers)
    {
        if (_hasPaged)
        {
            // Waiting for one batch keeps overlapping scans from starving the writes.
            var hasApplied = index.NextBatch();
            yield return run.NextTurn();
            yield return () => hasApplied() && index.IsReadable;
        }
        else
        {
            run.Delay = DescribeLag;
            yield return CatchUp();
            yield return IsUpToDate;
            (run.Delay, _hasPaged) = (null, true);
        }

        RequireAllKeys(except: null);
        _reindexed ??= index.Watch(() => run.IsOver);
        answers.Clear();
        var job = run.Compute(budget => answers.Add(index.Documents.Page(selection, from, count, isVisible, budget)));
        index.AddReader(job);
        yield return () => job.IsDone;
        job.ThrowIfFailed();
    }

    /// <summary>Says that <see cref="HasChanged"/> will not be asked about the pages so far.</summary>
    public void ForgetChanges() => _reindexed?.Clear();

    /// <summary>Asks a temporary index of some documents.</summary>
    public T AskAbout<T>(List<Document> documents, Question<T> question, Budget budget, DocumentIndex? statistics)
    {
        var fields = index.Schema.Fields
            .Select(static f => f.Vector is null ? f : f with { Vector = f.Vector with { IsHnsw = false } });
        var temporary = new DocumentIndex(index.Schema with { Fields = [.. fields] }) { Statistics = statistics };
        foreach (var document in documents)
        {
            budget.Spend(200 + (document.Fields?.Sum(static f => f.Texts.Sum(static text => 2L * text.Length)) ?? 0));
            temporary.Apply([document]);
        }

        return question(temporary, isVisible, budget);
    }

    /// <summary>Whether a key may differ from the document that the last question saw.</summary>
    public bool HasChanged(string key) =>
        run.MayWait && (_reindexed!.Contains(key) || index.Backlog.Changed.Contains(key));

    public Document Read(string key, Budget budget)
    {
        var document = index.Reader.Read(index.Keyspace, key, budget);
        return document.Unreadable is { } error && Needs(key) ? throw error : document;
    }

    private bool Needs(string key) => !IgnoresUnreadable && IsVisible(key);

    // Any unreadable key might match, so no answer would be known to be complete.
    private void RequireAllKeys(HashSet<string>? except)
    {
        foreach (var (key, error) in index.Backlog.Unreadable)
        {
            if (except?.Contains(key) != true && Needs(key))
                throw error;
        }
    }

    // For how long readers have kept the next batch waiting.
    private double HeldUpMs()
    {
        if (_heldUp.Applied != index.Applied || !index.HasReaders)
            _heldUp = (index.Applied, run.ElapsedMs);
        return run.ElapsedMs - _heldUp.SinceMs;
    }

    private bool IsUpToDate() => HasCaughtUp() && index.IsReadable;

    // Null if that would keep the store for too long.
    private List<Document>? ReadUnindexed()
    {
        if (NeededFields > index.KnownFields
            || index.LagOf(NeededFields) > (run.MayWait ? LiveIndex.KeysPerBatch : MaxOverlayKeys))
            return null;
        try
        {
            var budget = run.MayWait ? new Budget(2 * run.StepsPerSlice) : run.NewBudget();
            var keys = index.Backlog.ListUnread(NeedsScan, budget).Distinct(StringComparer.Ordinal).ToList();
            return keys.ConvertAll(key => Read(key, budget));
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    // Not TRYAGAIN, for which some clients repeat a whole pipeline with its writes.
    private string DescribeLag() => NeedsScan && index.IsOutOfMemory
        ? $"OOM index '{index.Schema.Name}' does not fit into this node's memory; drop it, delete keys or add memory"
        : $"INDEXING index '{index.Schema.Name}' has yet to read about {index.Lag} keys; FT.INFO shows its progress";
}
