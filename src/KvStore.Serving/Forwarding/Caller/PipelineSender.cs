using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;
using ProtocolVersion = KvStore.Core.Replication.Messages.ProtocolVersion;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Sends a command together with the simple commands that follow it in the batch, in one request for each group.
/// <list type="bullet">
/// <item>The commands of a group keep their order: once one must wait for its turn, so do the later ones, and a remote
/// session stops at the first that it does not run.</item>
/// <item>A command that hands something over to other clients, such as a push or an unlock, waits for the earlier
/// writes to other groups. Repeats of one command do not wait for each other.</item>
/// <item>In this node's group, the commands up to the last write that needs the leader go there. The rest are left
/// for the dispatcher.</item>
/// <item>A transaction of simple commands counts as one command, but is never in flight together with a request to
/// another group.</item>
/// </list>
/// </summary>
internal sealed class PipelineSender(
    Replica replica, Placement placement, Admission admission, RouteFinder routes, Targets targets,
    RequestWriter writer)
{
    private readonly Groups _groups = replica.Groups;

    // Reused: the first _count belong to the pipeline that is being sent.
    private readonly List<Share> _shares = [];
    private int _count;
    private bool _refusesWrites;

    private long LightBytes => replica.Window.Credit.LightBytes;

    /// <summary>The subcommand, or else the command, at a place in a batch; null if it is unknown.</summary>
    public static CommandSpec? SpecOf(CommandBatch batch, int at) =>
        (batch[at].Command as CommandSpec)?.Resolve(batch.ArgumentsOf(in batch[at]));

    /// <summary>Whether a command can share a request with others.</summary>
    public static bool IsSimple(CommandSpec spec) =>
        spec.Reach is Reach.Keys or Reach.Transfer or Reach.EachKey or Reach.Script or Reach.Import
        && !spec.Has(CommandFlags.Blocking | CommandFlags.Watches);

    /// <summary>Sends the current simple command or EXEC, and later ones.</summary>
    /// <returns>Null if the target has no node. Otherwise the command waits: for its reply, or for credit.</returns>
    public Verdict? Send(CommandBatch batch, string group, Target target, ref CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        _count = 0;
        ShareOf(group).Add(batch.Next - 1, batch.Next - 1, context.Spec, target);
        if (MayLookAhead(client, in context))
            LookAhead(batch, client, in context);

        for (var i = 0; i < _count; i++)
        {
            var share = _shares[i];
            var count = share.Group == _groups.Name ? share.ForLeader : share.Items.Count;
            if (i == 0 && context.Session.Transaction is not null)
                count = Math.Max(count, 1);
            var handle = count == 0
                ? null
                : targets.SessionAt(share.Group, share.Target, client);
            // The commands of a later share that is not sent are admitted when their turn comes.
            var credit = handle?.Link.Credit;
            var heldBytes = credit is { IsShort: true } && client.Session.Command.Turn != credit
                ? CostOf(batch, share, count, client.Session)
                : 0;
            if (handle is not null && heldBytes == 0)
                Send(batch, handle, share, count, in context);
            else if (i == 0)
                return credit is null ? null : context.Await(new Claim(credit).Ask(heldBytes));
        }

        context.Suspend(client);
        return Verdict.Wait;
    }

    // What a request takes of its link's credit. One with long replies has already waited for room for those.
    private long CostOf(CommandBatch batch, Share share, int count, ClientSession session)
    {
        var bytes = session.QueuedBytes;
        for (var i = 0; i < count; i++)
            bytes += batch.SizeOf(share.Items[i]);
        return bytes <= LightBytes || batch.Output.Claim is ReplyClaim { ExpectsLong: true } ? 0 : bytes;
    }

    // CLIENT PAUSE does not hold a connection whose command has begun, and CLIENT CACHING is for one command.
    private bool MayLookAhead(ClientRoutes client, ref readonly CommandContext context) =>
        client.StoredBytes < context.Limits.MaxOutputBytes
        && context.Session is { Continuation: null, Tracking: not { HasCachingFlag: true } }
        && (context.Session.Transaction is not { } queued || (SharesTransactions(context.Session) && IsSimple(queued)));

    // A watch guards one transaction, and may be on another node. Cluster clients get MOVED for other groups.
    private bool SharesTransactions(ClientSession session) =>
        session.Watch is null && replica.Upgrades.Active >= ProtocolVersion.LastingFaults
        && (_shares[0].Group == _groups.Name || !placement.IsClusterClient(session));

    private static bool IsSimple(Transaction transaction)
    {
        foreach (ref readonly var command in transaction.Commands)
        {
            if (!IsSimpleInTransaction((CommandSpec)command.Command))
                return false;
        }

        return true;
    }

    private static bool IsSimpleInTransaction(CommandSpec spec) => IsSimple(spec) && RequestFormat.RunsRemotely(spec);

    private void LookAhead(CommandBatch batch, ClientRoutes client, ref readonly CommandContext context)
    {
        var (session, first) = (client.Session, _shares[0]);
        var only = StaysInGroup(context.Spec) || context.IsClusterClient ? first : null;
        _refusesWrites = context.Server.WriteRefusal is not null;
        for (var at = batch.Next; at < batch.Count && batch[at].IsText == batch[at - 1].IsText; at++)
        {
            if (client.HasAnswered(at))
                continue;
            var arguments = batch.ArgumentsOf(in batch[at]);
            if (SpecOf(batch, at) is not { } spec || !admission.MaySendAhead(spec, arguments, session))
                return;
            if (spec.Role == TransactionRole.Begins)
            {
                if (PipelinedTransaction.At(batch, at) is not { } transaction || !TryAdd(batch, transaction, session))
                    return;
                (at, only) = (transaction.Exec, first);
                continue;
            }

            if (!IsSimple(spec)
                || (_groups.IsRouting ? ShareOf(spec, placement.Of(spec, arguments, session)) : first) is not { } share
                || (only is not null && share != only))
                return;
            var level = routes.LevelIn(share.Group, spec, arguments, session);
            share.IsClosed |= _count > 1 && HandsOver(spec) && FollowsOtherWrites(share, spec);
            share.Add(at, at, spec, Admit(share, level, spec.MayWrite, spec.Has(CommandFlags.Fast)));
            only = StaysInGroup(spec) ? share : only;
            if (share.IsClosed && (only is not null || !_groups.IsRouting))
                return;
        }
    }

    private bool TryAdd(CommandBatch batch, PipelinedTransaction transaction, ClientSession session)
    {
        var (share, exec, scope, isFast) = (_shares[0], SpecOf(batch, transaction.Exec)!, default(SlotScope), true);
        if (_count > 1 || !SharesTransactions(session)
            || !admission.MaySendAhead(exec, batch.ArgumentsOf(in batch[transaction.Exec]), session))
            return false;
        for (var at = transaction.Multi + 1; at < transaction.Exec; at++)
        {
            var (spec, arguments) = (SpecOf(batch, at)!, batch.ArgumentsOf(in batch[at]));
            if (!IsSimpleInTransaction(spec) || !admission.MaySendAhead(spec, arguments, session))
                return false;
            isFast &= spec.Has(CommandFlags.Fast);
            if (_groups.IsRouting)
                scope = scope.With(placement.Of(spec, arguments, session));
        }

        if (_groups.IsRouting && ShareOf(exec, scope) != share)
            return false;
        var level = transaction.LevelAt(routes.LevelsIn(share.Group, session));
        var target = Admit(share, level, transaction.MayWrite, isFast);
        share.Add(transaction.Multi, transaction.Exec, exec, target);
        return !share.IsClosed;
    }

    // Returns the target of a command or transaction, and closes the share if that must wait for its turn.
    private Target Admit(Share share, ConsistencyLevel level, bool mayWrite, bool isFast)
    {
        var target = level switch
        {
            ConsistencyLevel.One => Target.Replica,
            ConsistencyLevel.Leader => Target.Leader,
            _ => Target.Round,
        };
        if (share.Group == _groups.Name && target != Target.Round)
        {
            // A slow read stays here: it may run in slices. A node that cannot log writes cannot apply the leader's.
            share.IsClosed |= !(mayWrite || isFast) || _refusesWrites;
            target = mayWrite ? target : Target.Replica;
        }

        if (target != Target.Replica && target != share.Target)
            share.IsClosed |= share.ForLeader > 0 || !targets.HasLeader(share.Group, target);
        return target;
    }

    // Null if it must wait for its turn, and so must all after it.
    private Share? ShareOf(CommandSpec spec, SlotScope scope) =>
        scope.IsFenced || placement.IsCrossSlot(spec, scope) || scope.Owner is null ? null : ShareOf(scope.Owner);

    private bool FollowsOtherWrites(Share own, CommandSpec spec)
    {
        for (var i = 0; i < _count; i++)
        {
            if (_shares[i] != own && _shares[i].HasWritesBesides(spec))
                return true;
        }

        return false;
    }

    private void Send(
        CommandBatch batch, SessionHandle handle, Share share, int count, ref readonly CommandContext context)
    {
        var (session, queued) = (context.Session, context.Session.Transaction);
        var items = CollectionsMarshal.AsSpan(share.Items)[..count];
        handle.Client.Ask(handle);
        handle.Items.AddRange(items);
        handle.HasScript = session.Tracking is not null && HasScript(batch, handle.Items, queued);
        writer.Begin(handle, in context);
        if (queued is not null)
            writer.Add(context.Spec, queued, isFollowed: count > 1);
        for (var i = queued is null ? 0 : 1; i < count; i++)
        {
            var (spec, arguments) = (SpecOf(batch, items[i])!, batch.ArgumentsOf(in batch[items[i]]));
            if (spec.Role == TransactionRole.Begins && PipelinedTransaction.At(batch, items[i]) is { } transaction)
            {
                writer.Add(batch, transaction);
                i += transaction.Acknowledgements;
                continue;
            }

            writer.Add(spec, arguments);
        }

        if (writer.Length > LightBytes && CostOf(batch, share, count, session) is > 0 and var bytes)
        {
            handle.Charge = (handle.Link.Credit, bytes);
            handle.Link.Credit.Add(bytes);
        }
        writer.End();
    }

    private Share ShareOf(string group)
    {
        for (var i = 0; i < _count; i++)
        {
            if (_shares[i].Group == group)
                return _shares[i];
        }

        if (_count == _shares.Count)
            _shares.Add(new Share());
        _shares[_count].Begin(group);
        return _shares[_count++];
    }

    private static bool HasScript(CommandBatch batch, List<int> items, Transaction? queued)
    {
        foreach (ref readonly var command in queued is null ? [] : queued.Commands)
        {
            if (command.Command is CommandSpec { IsScript: true })
                return true;
        }

        return items.Exists(at => SpecOf(batch, at)!.IsScript);
    }

    // EVAL loads its script, which a later EVALSHA in another group may need.
    private static bool StaysInGroup(CommandSpec spec) =>
        spec is { ExecutesOthers: true, Script: ScriptSource.Text } or { Role: TransactionRole.Executes };

    private static bool HandsOver(CommandSpec spec)
    {
        var isOrderedWrite = spec.Has(CommandFlags.Leader) && !spec.IsOrderedRead;
        return isOrderedWrite || spec.IsDelete || spec.ExecutesOthers || spec.Has(CommandTraits.HandsOver);
    }

    /// <summary>The commands of a pipeline for one group.</summary>
    private sealed class Share
    {
        // Its writes, including those that wait for their turn.
        private CommandSpec? _firstWrite;
        private bool _hasOtherWrites;

        public string Group { get; private set; } = "";

        /// <summary>The commands that may be sent now.</summary>
        public List<int> Items { get; } = [];

        /// <summary>How many of them there are, up to the last that needs the leader.</summary>
        public int ForLeader { get; private set; }

        /// <summary>Where they go.</summary>
        public Target Target { get; private set; }

        /// <summary>True once a command must wait for its turn.</summary>
        public bool IsClosed { get; set; }

        public void Begin(string group)
        {
            (Group, ForLeader, IsClosed, _firstWrite, _hasOtherWrites) = (group, 0, false, null, false);
            Target = Target.Replica;
            Items.Clear();
        }

        public void Add(int first, int last, CommandSpec spec, Target target)
        {
            if (spec.MayWrite)
                _hasOtherWrites |= !ReferenceEquals(_firstWrite ??= spec, spec);
            if (IsClosed)
                return;
            for (var at = first; at <= last; at++)
                Items.Add(at);
            if (target != Target.Replica)
                (ForLeader, Target) = (Items.Count, target);
        }

        public bool HasWritesBesides(CommandSpec spec) =>
            _hasOtherWrites || (_firstWrite is not null && !ReferenceEquals(_firstWrite, spec));
    }
}
