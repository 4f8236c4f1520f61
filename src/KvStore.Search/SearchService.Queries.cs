using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Indexing;
using KvStore.Search.Language;
using KvStore.Search.Live;
using KvStore.Search.Model;
using KvStore.Search.Queries;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;

namespace KvStore.Search;

/// <content>Parses queries, and starts their runs.</content>
public sealed partial class SearchService : IPagedQueries
{
    // Each index that is built gives its documents other ids.
    private readonly ConditionalWeakTable<DocumentIndex, string> _builds = [];
    private long _buildCount;

    internal long CursorBytes => _cursors.Bytes;

    Gather? IPagedQueries.GatherOf(ref readonly CommandContext context)
    {
        if (context.Spec.Name != "ft.aggregate")
            return null;
        var (args, user, needsCopy) = (TextsOf(context.Arguments), context.Session.User, !HasAllKeys(in context));
        return TryParse(earlier: null) is { } query
            ? new AggregateGather(_runs, query, TimeoutOf(query.Request.TimeoutMs)) { Reparse = TryParse }
            : null;

        AggregateQuery? TryParse(AggregateRequest? earlier)
        {
            try
            {
                var schema = _catalog.Resolve(args[1]);
                return ReferenceEquals(schema, earlier?.Schema)
                    ? null
                    : new(AggregateRequest.Parse(schema, args, _cursors, user), _cursors) { NeedsCopy = needsCopy };
            }
            catch (SearchException)
            {
                // The groups decide: they may have a definition that has yet to arrive here.
                return null;
            }
        }
    }

    private static bool MayWait(ref readonly CommandContext context) => !context.IsNested && context.MayRunInSlices;

    private static bool HasAllKeys(ref readonly CommandContext context) =>
        context.Replica.Groups is not { IsRouting: true } groups
        || groups.Map.Pins.RegionOf(0).Without(groups.Served).IsEmpty;

    private static string[] TextsOf(RequestArguments arguments)
    {
        var texts = new string[arguments.Count];
        for (var i = 0; i < texts.Length; i++)
            texts[i] = Encoding.Latin1.GetString(arguments[i]);
        return texts;
    }

    private void RunQuery(ref CommandContext context)
    {
        var run = context.Session.Continuation as QueryRun;
        if (run is null || (run.Error is null && run.IsOutdated()))
        {
            var began = run?.Began ?? context.Time.GetTimestamp();
            run = context.Spec.Has(CommandFlags.Query) ? StartQuery(began, in context) : ReadCursor(began, ref context);
        }

        run?.Deliver(ref context);
    }

    private QueryRun StartQuery(long began, ref readonly CommandContext context)
    {
        var (args, isPart) = (TextsOf(context.Arguments), !context.Session.ExpectedRegion.IsEmpty);
        var index = _indexes.Find(args[1]);
        var fetch = isPart && context.Spec.Name == "ft.aggregate" ? Fetch.TakeFrom(ref args) : null;
        var query = Parse(index.Schema, args, in context);
        var work = new Work(context.Spec, query.TimeoutMs, () => query.NeededFields, view => query.Run(view, isPart));
        if (query is not HitsQuery { Request: AggregateRequest request })
            return Start(index, work, began, in context);
        if (fetch is not null)
        {
            var build = _builds.GetValue(index.Documents, _ => $"{++_buildCount}");
            var numbering = $"{context.Replica.Incarnation} {build} {_mapChanges}";
            began -= context.Session.Continuation is QueryRun
                ? 0
                : fetch.ElapsedMs * context.Time.TimestampFrequency / 1000;
            work = work with { Steps = view => new LocalHits(view, request).AnswerPart(fetch, numbering) };
        }
        else if (!isPart)
        {
            work = Work.Of(context.Spec, new(request, _cursors));
        }

        return Start(index, work, began, in context);
    }

    // Null if it has replied, or goes on as a gather. Documents are loaded with the level and rights of FT.AGGREGATE.
    private QueryRun? ReadCursor(long began, ref CommandContext context)
    {
        if (_cursors.Read(ref context) is not { Request: var request } cursor)
            return null;
        var (query, spec) = (new AggregateQuery(request, _cursors, cursor), context.Table.Find("ft.aggregate"u8)!);
        var level = context.Session.Levels.Read;
        var hasLevel = level <= (context.Replica.Leadership.IsLeading ? ConsistencyLevel.Leader : ConsistencyLevel.One);
        var maySend = MayWait(in context) && context.Session.Remote is null;
        if (HasAllKeys(in context) && (!maySend || (hasLevel && !IsBuilding)))
            return Start(_indexes.Find(request.Schema.Name), Work.Of(spec, query), began, in context);
        if (!maySend)
        {
            _cursors.WriteNext(context.Reply, cursor, cursor.Copy ?? throw new SearchException(
                "ERR this cursor must load its rows from other groups; read it outside a transaction or script"));
            return null;
        }

        var gather = new AggregateGather(_runs, query, TimeoutOf(request.TimeoutMs)) { PartSpec = spec };
        context.Suspend(new GatherStart(gather));
        return null;
    }

    private QueryRun Start(LiveIndex index, Work work, long began, ref readonly CommandContext context)
    {
        var (mayWait, mapChanges, schema) = (MayWait(in context), _mapChanges, index.Schema);
        if (_blocking.TurnMs != context.Replica.ElapsedMs)
            _blocking = (context.Replica.ElapsedMs, 0);
        var timeoutMs =
            Math.Clamp(mayWait ? long.MaxValue : MaxBlockingMs - (long)_blocking.SpentMs, 0, TimeoutOf(work.TimeoutMs));
        var run = new QueryRun(_runs, context.Session, began, timeoutMs)
        {
            MayWait = mayWait,
            Output = (context.Reply.Format, context.Limits.MaxReplyBytes),
            IsOutdated = () => index.IsRetired || !ReferenceEquals(index.Schema, schema) || _mapChanges != mapChanges
                || work.IsOutdated?.Invoke() == true,
        };
        var isCommitted = context.Replica.Scope is { HasUncommittedWrites: false, IsDrafting: false };
        run.Start(work.Steps(new(index, run, Visibility.Of(work.Spec, in context), isCommitted)
        {
            NeededFields = (index.IsBuilding ? work.NeededFields() : null) ?? schema.Fields.Count,
        }));
        _blocking.SpentMs += mayWait ? 0 : run.ElapsedMs;
        if (!run.IsOver && _indexes.HasWork)
            _runs.Host.RequestTurn();
        return run;
    }

    private long TimeoutOf(long askedMs) =>
        askedMs > 0 ? Math.Min(askedMs, CommandParts.MaxSearchTimeoutMs) : _parts.SearchTimeoutMs;

    private IIndexQuery Parse(IndexSchema schema, string[] args, ref readonly CommandContext context) =>
        context.Spec.Name switch
        {
            "ft.info" => new InfoQuery(schema, _indexes.Graphs),
            "ft.tagvals" => new TagQuery(schema, args[2]),
            "ft.search" => new HitsQuery(SearchRequest.Parse(schema, args)),
            _ => new HitsQuery(ParseAggregate(schema, args, in context)),
        };

    private AggregateRequest ParseAggregate(IndexSchema schema, string[] args, ref readonly CommandContext context)
    {
        // A transaction may run on another node than the later reads of its cursor.
        var request = AggregateRequest.Parse(schema, args, _cursors, context.Session.User);
        return request.HasCursor && context.IsNested
            ? throw SearchException.Unsupported("WITHCURSOR in a transaction or script")
            : request;
    }

    // The steps of a run on this node's index, and the command whose permissions apply to them.
    private sealed record Work(
        CommandSpec Spec, long TimeoutMs, Func<int?> NeededFields, Func<IndexView, IEnumerable<Until>> Steps,
        Func<bool>? IsOutdated = null)
    {
        public static Work Of(CommandSpec spec, AggregateQuery query) => new(
            spec, query.Request.TimeoutMs, () => query.Request.Selection.CountNeededFields(),
            view => query.Run(view.Run, new LocalHits(view, query.Request)), () => query.IsOutdated);
    }
}
