using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Finds the simple commands that can travel with a forwarded one, and divides them into one share for each group.
/// <list type="bullet">
/// <item>The commands of a group keep their order: once one must wait for its turn, so do the later ones, and a remote
/// session stops at the first that it does not run.</item>
/// <item>A command that hands something over to other clients, such as a push or an unlock, waits for the earlier
/// writes to other groups. Repeats of one command do not wait for each other.</item>
/// <item>A transaction of simple commands counts as one command, but is never in flight together with a request to
/// another group.</item>
/// <item>PING and PUBLISH stay here, and run in their turn. A later command that may publish waits for such a message.
/// </item>
/// </list>
/// One plan is reused for all pipelines. Used on the store's turn.
/// </summary>
internal sealed class PipelinePlan(
    Replica replica, Placement placement, Admission admission, RouteFinder routes, Targets targets)
{
    private readonly Groups _groups = replica.Groups;
    private readonly List<PipelineShare> _shares = [];

    // Once set, only commands for this share may follow.
    private PipelineShare? _only;
    private bool _refusesWrites;
    private bool _mayPassMessages;
    private bool _hasPassedMessage;

    public int Count { get; private set; }

    /// <summary>The first share has the batch's current command.</summary>
    public PipelineShare this[int index] => _shares[index];

    /// <summary>Whether a command can share a request with others.</summary>
    public static bool IsSimple(CommandSpec spec)
    {
        if (spec.Has(CommandFlags.Blocking | CommandFlags.Watches))
            return false;
        return spec.Reach
            is Reach.Keys or Reach.Transfer or Reach.EachKey or Reach.Script or Reach.Import or Reach.Catalog;
    }

    /// <summary>Plans the current command, which goes to a group's target, and as many later ones as it can.</summary>
    public void Make(CommandBatch batch, string group, Target target, ref readonly CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        Count = 0;
        ShareOf(group).Add(batch.Next - 1, batch.Next - 1, context.Spec, target);
        if (!MayLookAhead(client, in context))
            return;

        var staysInGroup = StaysInGroup(context.Spec) || context.IsClusterClient;
        _only = staysInGroup ? _shares[0] : null;
        _refusesWrites = context.Server.WriteRefusal is not null;
        // A later write's receipt must have the reply of a message, and its keyspace event must follow that message.
        _mayPassMessages = !client.Session.IsResumable && context.Host.NamedEvents is null;
        _hasPassedMessage = false;
        for (var at = batch.Next; at < batch.Count; at++)
        {
            // One request has one format of replies.
            if (batch[at].IsText != batch[at - 1].IsText)
                return;
            var isAnswered = client.HasAnswered(at);
            // Its key may have moved, and the new group must get that reply before a later write (BoundGroups).
            if (isAnswered && client.Session.IsResumable && client.KeysMayHaveMoved)
                return;
            if (!isAnswered && !TryAdd(batch, ref at, client.Session))
                return;
        }
    }

    private static bool IsSimple(Transaction transaction)
    {
        foreach (ref readonly var command in transaction.Commands)
        {
            if (!IsSimpleInTransaction((CommandSpec)command.Command))
                return false;
        }
        return true;
    }

    private static bool IsSimpleInTransaction(CommandSpec spec) =>
        IsMessage(spec) || (IsSimple(spec) && spec.Reach != Reach.Catalog && RequestFormat.RunsRemotely(spec));

    private static bool IsMessage(CommandSpec spec) => spec.Has(CommandTraits.Publishes) && !spec.HasKeys;

    private static bool MayPublish(CommandSpec spec) => spec.ExecutesOthers || spec.Has(CommandTraits.Publishes);

    private static bool StaysInGroup(CommandSpec spec)
    {
        if (spec.Role == TransactionRole.Executes || spec.Reach == Reach.Catalog)
            return true;
        // EVAL loads its script, which a later EVALSHA in another group may need.
        return spec is { ExecutesOthers: true, Script: ScriptSource.Text };
    }

    private static bool HandsOver(CommandSpec spec)
    {
        if (spec.Has(CommandFlags.Ordered) && !spec.IsOrderedRead)
            return true;
        return spec.IsDelete || spec.ExecutesOthers || spec.Has(CommandTraits.HandsOver);
    }

    private bool MayLookAhead(ClientRoutes client, ref readonly CommandContext context)
    {
        var session = context.Session;
        if (client.StoredBytes >= context.Limits.MaxOutputBytes)
            return false;
        // CLIENT PAUSE does not hold a connection whose command has begun.
        if (session.Continuation is not null)
            return false;
        // The next commands may have run already.
        if (session.Numbering is { Replay: { } replay, Number: var number }
            && (number < replay.KeptEnd || !replay.IsComplete))
            return false;
        // CLIENT CACHING is for one command.
        if (session.Tracking is { HasCachingFlag: true })
            return false;
        if (session.Transaction is not { } queued)
            return true;
        return SharesTransactions(session) && IsSimple(queued);
    }

    private bool SharesTransactions(ClientSession session)
    {
        // A watch guards one transaction, and may be on another node.
        if (session.Watch is not null)
            return false;
        // Cluster clients get MOVED for other groups.
        return _shares[0].Group == _groups.Name || !placement.IsClusterClient(session);
    }

    // Adds the command or the transaction at a place, and moves to its end. False if nothing more can follow.
    private bool TryAdd(CommandBatch batch, ref int at, ClientSession session)
    {
        var arguments = batch.ArgumentsOf(in batch[at]);
        if (batch.SpecAt(at) is not { } spec)
            return false;
        if (!admission.MaySendAhead(spec, arguments, session))
            return false;
        if (spec.Has(CommandTraits.Inert))
            return true;
        if (IsMessage(spec))
            return _hasPassedMessage = _mayPassMessages;
        if (spec.Has(CommandTraits.Selects))
            return TryAddSelect(at, spec, arguments, session);
        if (spec.Role != TransactionRole.Begins)
            return TryAddCommand(at, spec, arguments, session);

        if (PipelinedTransaction.At(batch, at) is not { } transaction)
            return false;
        (at, _only) = (transaction.Exec, _shares[0]);
        return TryAddTransaction(batch, transaction, session);
    }

    // It runs on both nodes. The later commands are planned in the old database, so nothing may depend on that.
    private bool TryAddSelect(int at, CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (_groups.IsActive || _shares[0].Target != Target.Leader)
            return false;
        // At protocol 20, the type of its key decides whether a deletion may be repeated.
        if (!replica.Leadership.UsesTerms)
            return false;
        if (session is not { User.MayDoAll: true, Tracking: null, IsResumable: false })
            return false;
        // Every node has these.
        if (!AsciiInteger.TryParse(arguments[1], out var database) || database is < 0 or >= StorageKey.FirstDatabases)
            return false;
        _shares[0].Add(at, at, spec, Target.Replica);
        return true;
    }

    private bool TryAddCommand(int at, CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!IsSimple(spec) || (_hasPassedMessage && MayPublish(spec)))
            return false;
        var share = _groups.IsRouting ? ShareOf(spec, placement.Of(spec, arguments, session)) : _shares[0];
        if (share is null)
            return false;
        if (_only is not null && share != _only)
            return false;
        // Earlier commands in other groups may use what it changes.
        if (spec.Reach == Reach.Catalog && (Count > 1 || spec.KindOf(arguments) != CallKind.CatalogChange))
            return false;

        var level = routes.LevelIn(share.Group, spec, arguments, session);
        if (HandsOver(spec) && FollowsOtherWrites(share, spec))
            share.IsClosed = true;
        share.Add(at, at, spec, ChooseTarget(share, level, spec.MayWrite, spec.Has(CommandFlags.Fast)));
        if (StaysInGroup(spec))
            _only = share;
        var otherSharesMayGrow = _only is null && _groups.IsRouting;
        return !share.IsClosed || otherSharesMayGrow;
    }

    private bool TryAddTransaction(CommandBatch batch, PipelinedTransaction transaction, ClientSession session)
    {
        if (Count > 1 || !SharesTransactions(session))
            return false;
        var (share, exec) = (_shares[0], batch.SpecAt(transaction.Exec)!);
        if (!admission.MaySendAhead(exec, batch.ArgumentsOf(in batch[transaction.Exec]), session))
            return false;

        var (scope, isFast) = (default(SlotScope), true);
        for (var at = transaction.Multi + 1; at < transaction.Exec; at++)
        {
            var (spec, arguments) = (batch.SpecAt(at)!, batch.ArgumentsOf(in batch[at]));
            if (!IsSimpleInTransaction(spec) || (_hasPassedMessage && MayPublish(spec)))
                return false;
            // Without a write, it would publish from this node.
            if (IsMessage(spec) && !transaction.MayWrite)
                return false;
            if (!admission.MaySendAhead(spec, arguments, session))
                return false;
            isFast &= spec.Has(CommandFlags.Fast);
            if (_groups.IsRouting)
                scope = scope.With(placement.Of(spec, arguments, session));
        }
        if (_groups.IsRouting && ShareOf(exec, scope) != share)
            return false;

        var level = transaction.LevelAt(routes.LevelsIn(share.Group, session));
        share.Add(transaction.Multi, transaction.Exec, exec, ChooseTarget(share, level, transaction.MayWrite, isFast));
        return !share.IsClosed;
    }

    // Also closes the share, if the command or transaction must wait for its turn.
    private Target ChooseTarget(PipelineShare share, ConsistencyLevel level, bool mayWrite, bool isFast)
    {
        var target = level switch
        {
            ConsistencyLevel.One => Target.Replica,
            ConsistencyLevel.Leader => Target.Leader,
            _ => Target.Round,
        };
        if (share.Group == _groups.Name && target != Target.Round)
        {
            // A node that cannot log writes cannot apply the leader's.
            share.IsClosed |= _refusesWrites;
            if (!mayWrite)
            {
                // A slow read stays here: it may run in slices.
                share.IsClosed |= !isFast;
                return Target.Replica;
            }
        }

        var changesTarget = target != Target.Replica && target != share.Target;
        if (changesTarget)
            share.IsClosed |= share.ForLeader > 0 || !targets.HasLeader(share.Group, target);
        return target;
    }

    private bool FollowsOtherWrites(PipelineShare own, CommandSpec spec)
    {
        for (var i = 0; i < Count; i++)
        {
            if (_shares[i] != own && _shares[i].HasWritesBesides(spec))
                return true;
        }
        return false;
    }

    // Null if the command must wait for its turn, and so must all after it.
    private PipelineShare? ShareOf(CommandSpec spec, SlotScope scope)
    {
        if (scope is not { IsFenced: false, Owner: { } owner })
            return null;
        if (placement.IsCrossSlot(spec, scope))
            return null;
        return ShareOf(owner);
    }

    private PipelineShare ShareOf(string group)
    {
        for (var i = 0; i < Count; i++)
        {
            if (_shares[i].Group == group)
                return _shares[i];
        }

        if (Count == _shares.Count)
            _shares.Add(new PipelineShare());
        _shares[Count].Begin(group);
        return _shares[Count++];
    }
}
