using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Messages;
using KvStore.Search.Aggregation;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Queries;

/// <summary>
/// Runs an aggregation, or a read of its cursor, on the client's node with hits from other nodes. The command waits in
/// turn for the parts of a fetch and for the work on their hits. Until it replies, it can always begin again.
/// </summary>
internal sealed class AggregateGather(QueryRuns runs, AggregateQuery query, long timeoutMs) : Gather, IContinuation
{
    private readonly long _began = runs.Time.GetTimestamp();
    private AggregateQuery _query = query;
    private QueryRun? _run;
    private RemoteHits _hits = null!;

    /// <summary>Parses the command again if its index's definition has changed; otherwise returns null.</summary>
    public Func<AggregateRequest, AggregateQuery?>? Reparse { get; init; }

    /// <inheritdoc/>
    public override bool ExpectsRegion => true;

    bool IContinuation.IsOver => _run!.IsOver || _hits.AwaitsReplies;

    bool IContinuation.IsBlocked => false;

    Wait IContinuation.NextChange(Signals signals) => _run!.NextChange(signals);

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        _run?.Proceed();
        var reparsed = Reparse?.Invoke(_query.Request);
        _query = reparsed ?? _query;
        if (_run is null || reparsed is not null
            || (_run.Error is null && (_run.IsOutdated() || !_hits.CanContinue(map))))
            _run = Start(map, in context);
        return _run.IsOver ? [] : _hits.Parts();
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply) => _hits.Take(handle.Link.Group, reply);

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (_run!.IsOver)
            _run.Deliver(ref context);
        else
            context.Suspend(this);
    }

    private QueryRun Start(SlotMap map, ref readonly CommandContext context)
    {
        _run?.End(error: null);
        var routes = (ClientRoutes)context.Session.Routes!;
        var run = new QueryRun(runs, context.Session, _began, timeoutMs)
        {
            MayWait = true,
            Output = (context.Reply.Format, context.Limits.MaxReplyBytes),
            IsOutdated = () => _query.IsOutdated,
            IsAwaited = () => routes.Gather == this,
        };
        _hits = new(run, _query.Request, map);
        run.Start(_query.Run(run, _hits));
        return run;
    }
}
