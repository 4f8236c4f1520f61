using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Catalog;
using KvStore.Search.Jobs;
using KvStore.Search.Live;
using KvStore.Search.Model;
using KvStore.Search.Queries;
using KvStore.Serving.Pipeline;

namespace KvStore.Search;

// Search. An index is derived and local. Only its definition is replicated (see Definitions), and every node builds the
// index from its own keys, so a new leader already has it. A flush or a restart builds it again, but a restart reuses
// the saved vector graphs (GraphFolder). This assembly is loaded with the first definition or FT command.
//
//   store's thread                                   other threads, at a lower priority
//
//   change feed -> Backlog -> DocumentReader ------> DocumentIndex.Apply
//   scan, expiry --^
//
//   FT.SEARCH -> parse -> wait for the backlog ----> DocumentIndex.Select
//                load the hits' values, in slices <--'
//                '---------------------------------> merge the groups' hits, aggregate
//                reply <-----------------------------'
//
// Each step on the right is first tried on the store's thread, with a Budget of about a millisecond. So most queries
// end in the turn in which they began.
//
// A write only adds its key to the backlog, once, and heavy writers wait while the backlog is long. Keys are read in
// batches, outside transactions and drafts, so an index never contains an uncommitted write. IndexView says what a
// query sees, AggregateQuery describes aggregations and cursors, and DocumentIndex describes the structures.
//
// Where a query runs:
// * At level one it runs on the client's node. At level leader it does so after the usual read barrier.
// * At both of those levels, a follower that is still building the indexes for its loaded data has the leader run its
//   part. Elections ignore indexes, but prefer the oldest process.
// * Above level leader it runs on the leader after a round of consensus, as with Raft's ReadIndex. The round proves
//   that the leader has every acknowledged write. Unlike a GET, the query does not commit the expiries that it finds.
// * With several groups, QueryGather sends each group the query and the slots that it must own. A group with other
//   slots hands it back, and the query begins again, so no document is missed or repeated. Keys that are moving in or
//   out are indexed, but hidden. Each group scores words with its own statistics.
//
// The memory limit covers the keyspace and the indexes. An index lags behind its keys, so its final size is known only
// within a margin (DerivedMemory). Each eviction widens that margin, so eviction stops until the index has shrunk.
// While an index grows, the leader also evicts without a write. Running queries and cursors have bounds of their own.
//
// The folders:
//
//   Model                                schemas, queries, documents and hits
//   Language, Expressions, Aggregation   RediSearch's syntax and replies
//   Text, Indexing, Vectors              the index structures
//   Documents                            reads hashes and JSON
//   Catalog                              definitions and aliases
//   Live                                 keeps each index up to date
//   Queries, Jobs                        run a query as a coroutine on the store's turn

/// <summary>Runs the FT commands of one store, and keeps its indexes up to date. Used on the store's turn.</summary>
public sealed partial class SearchService : ISearch, IDisposable
{
    /// <summary>All clients wait for the queries of a transaction or script, which share this limit.</summary>
    private const long MaxBlockingMs = 1_000;

    private readonly CommandParts _parts;
    private readonly IndexCatalog _catalog;
    private readonly LiveIndexes _indexes;
    private readonly QueryRuns _runs;
    private readonly Cursors _cursors;
    private long _mapChanges;
    private (long TurnMs, double SpentMs) _blocking;

    /// <summary>Creates the service. Its owner calls <see cref="Tick"/> and <see cref="RunTurn"/>.</summary>
    public SearchService(CommandParts parts, ISearchHost host)
    {
        ArgumentNullException.ThrowIfNull(parts);
        var replica = parts.Views.Replica;
        (_parts, _catalog, _runs) = (parts, new(replica), new(host, parts.Views.Time));
        _cursors = new(parts.Views.Time, replica.Incarnation.GetHashCode(), _catalog.Has, QueryMemory.FixedBytes);
        parts.Memory.AddGauge(() => _cursors.Bytes);
        parts.Memory.QueryBytes = () => _runs.Memory.UsedBytes;
        _indexes = new(_catalog, parts.Views, host);
        MeasureRoom();
        var served = replica.Groups.Served;
        replica.Groups.MapChanged += (_, _) =>
        {
            _mapChanges += served == replica.Groups.Served ? 0 : 1;
            served = replica.Groups.Served;
        };
    }

    /// <inheritdoc/>
    public SearchFigures Figures => _indexes.Figures;

    /// <inheritdoc/>
    public bool IsBuilding => _indexes.IsBuilding;

    internal QueryRuns Runs => _runs;

    /// <inheritdoc/>
    public void Execute(ref CommandContext context)
    {
        try
        {
            // No rollback takes a cursor back.
            context.Running.HasLastingEffects |= context.IsNested && context.Spec.Name == "ft.cursor|read";
            if (context.Spec.Has(CommandFlags.Query) || context.Spec.Name == "ft.cursor|read")
                RunQuery(ref context);
            else if (context.Spec.Name == "ft.cursor|del")
                _cursors.Delete(ref context);
            else
                _catalog.Execute(ref context);
            if (context.Spec.Name is "ft.dropindex" or "ft.drop")
                _indexes.ForgetIfDropped(Encoding.Latin1.GetString(context[1]));
        }
        catch (SearchException error)
        {
            Refuse(error, ref context);
        }
    }

    /// <inheritdoc/>
    public RequestArguments PartOf(RequestArguments query)
    {
        // All groups must use the same index, even while its alias is being changed.
        var (part, name) = (new ArgumentList(), Encoding.Latin1.GetString(query[1]));
        for (var i = 0; i < query.Count; i++)
            part.Add(i == 1 ? Encoding.Latin1.GetBytes(_catalog.NameOf(name)) : query[i]);
        return part.Take(0, part.Count);
    }

    /// <inheritdoc/>
    public void Join(RequestArguments part, IReadOnlyList<ReadOnlyMemory<byte>> replies, ref CommandContext context)
    {
        try
        {
            if (context.Session.Continuation is not QueryRun run)
            {
                var query = Parse(_catalog.Resolve(Encoding.Latin1.GetString(part[1])), TextsOf(part), in context);
                run = new(_runs, context.Session, context.Time.GetTimestamp(), TimeoutOf(query.TimeoutMs))
                {
                    MayWait = true,
                    Output = (context.Reply.Format, context.Limits.MaxReplyBytes),
                };
                run.Start(query.Join(run, replies));
            }

            run.Deliver(ref context);
        }
        catch (SearchException error)
        {
            Refuse(error, ref context);
        }
    }

    /// <summary>Does the periodic work. Call it ten times a second.</summary>
    public void Tick()
    {
        _indexes.Tick();
        _cursors.Tick();
        MeasureRoom();
        RunTurn();
    }

    /// <summary>Does a slice of work, outside any command. Call it when the host was asked for a turn.</summary>
    public void RunTurn()
    {
        // Queries come between two batches, or a steady load of writes would starve them.
        _indexes.Collect();
        _runs.Resume();
        var hasAdvanced = _indexes.Advance();
        _indexes.Report();
        // An index grows after the write that caused it, or with no write at all.
        if (!_indexes.IsEmpty)
            _parts.EvictSlice();
        if (hasAdvanced || _indexes.HasWork)
            _runs.Host.RequestTurn();
    }

    /// <summary>Ends the queries, so that their jobs stop.</summary>
    public void Dispose() => _runs.EndAll();

    private static void Refuse(SearchException error, ref CommandContext context)
    {
        context.Reply.Rollback();
        context.Reply.Error(error.Message);
    }

    private void MeasureRoom() =>
        _runs.Memory.LimitBytes = _parts.Memory.RoomForQueries(heldBytes: _indexes.Figures.Bytes + _cursors.Bytes);
}
