using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// Sends a command together with the simple commands that follow it in the batch, in one request for each group.
/// <list type="bullet">
/// <item>The commands of a group keep their order: once one must wait for its turn, so do the later ones, and a remote
/// session stops at the first that it does not run.</item>
/// <item>A command that hands something over to other clients, such as a push or an unlock, waits for the earlier
/// writes to other groups. Repeats of one command do not wait for each other.</item>
/// <item>In this node's group, the commands up to the last write that needs the leader go there. The rest are left
/// for the dispatcher.</item>
/// </list>
/// </summary>
internal sealed class PipelineSender(
    Replica replica, Placement placement, Admission admission, Targets targets, RequestWriter writer)
{
    private readonly Groups _groups = replica.Groups;

    // Reused: the first _count belong to the pipeline that is being sent.
    private readonly List<Share> _shares = [];
    private int _count;

    /// <summary>The subcommand, or else the command, at a place in a batch; null if it is unknown.</summary>
    public static CommandSpec? SpecOf(CommandBatch batch, int at) =>
        batch[at].Command is CommandSpec { Subcommands.Count: > 0 } container && batch[at].ArgumentCount > 1
            ? container.FindSubcommand(batch.Argument(at, 1))
            : (CommandSpec?)batch[at].Command;

    /// <summary>Whether a command can share a request with others.</summary>
    public bool IsSimple(CommandSpec spec) =>
        placement.ReachOf(spec) is Reach.Keys or Reach.Transfer or Reach.EachKey or Reach.Script or Reach.Import
        && !spec.Has(CommandFlags.Blocking | CommandFlags.Watches);

    /// <summary>Sends the current command, which is simple, and later ones. False if its target has no node.</summary>
    public bool TrySend(CommandBatch batch, string group, Target target, ref readonly CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        _count = 0;
        ShareOf(group).Add(batch.Next - 1, context.Spec, target);
        if (MayLookAhead(client, in context))
            LookAhead(batch, client, in context);

        for (var i = 0; i < _count; i++)
        {
            var share = _shares[i];
            var count = share.Group == _groups.Name ? share.ForLeader : share.Items.Count;
            var handle = count == 0
                ? null
                : targets.SessionAt(share.Group, share.Target, client);
            if (handle is not null)
                Send(batch, handle, share, count, in context);
            else if (i == 0)
                return false;
        }

        return true;
    }

    // CLIENT PAUSE does not hold a connection whose command has already waited, and CLIENT CACHING is for one command.
    private static bool MayLookAhead(ClientRoutes client, ref readonly CommandContext context) =>
        client.StoredBytes < context.Limits.MaxOutputBytes
        && context.Session is { Waiting: null, Tracking: not { HasCachingFlag: true } };

    private void LookAhead(CommandBatch batch, ClientRoutes client, ref readonly CommandContext context)
    {
        // EVAL loads its script, which a later EVALSHA in another group may need.
        var only = LoadsScript(context.Spec) || context.IsClusterClient ? _shares[0] : null;
        for (var at = batch.Next; at < batch.Count && batch[at].IsText == batch[at - 1].IsText; at++)
        {
            if (client.HasAnswered(at))
                continue;
            var arguments = batch.ArgumentsOf(in batch[at]);
            if (SpecOf(batch, at) is not { } spec || !IsSimple(spec)
                || !admission.MaySendAhead(spec, arguments, client.Session)
                || GroupOf(spec, arguments, client.Session) is not { } group
                || (ShareOf(group) is var share && only is not null && share != only))
                return;
            Assign(share, at, spec, arguments, in context);
            only = LoadsScript(spec) ? share : only;
            if (share.IsClosed && (only is not null || !_groups.IsRouting))
                return;
        }
    }

    private void Assign(
        Share share, int at, CommandSpec spec, RequestArguments arguments, ref readonly CommandContext context)
    {
        var level = targets.LevelIn(share.Group, spec, arguments, context.Session);
        var target = level switch
        {
            ConsistencyLevel.One => Target.Replica,
            ConsistencyLevel.Leader => Target.Leader,
            _ => Target.Round,
        };
        if (share.Group == _groups.Name && target != Target.Round)
        {
            // A slow read stays here: it may run in slices. A node that cannot log writes cannot apply the leader's.
            share.IsClosed |= !(spec.MayWrite || spec.Has(CommandFlags.Fast))
                || context.Server.WriteRefusal is not null;
            target = spec.MayWrite ? target : Target.Replica;
        }

        if (target != Target.Replica && target != share.Target)
            share.IsClosed |= share.ForLeader > 0 || !targets.HasLeader(share.Group, target);
        share.IsClosed |= HandsOver(spec) && FollowsOtherWrites(share, spec);
        share.Add(at, spec, target);
    }

    // Null if it must wait for its turn, and so must all after it.
    private string? GroupOf(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!_groups.IsRouting)
            return _groups.Name;
        var scope = placement.Of(spec, arguments, session);
        return scope.IsFenced || placement.IsCrossSlot(spec, scope) ? null : scope.Owner;
    }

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
        handle.Client.Ask(handle);
        for (var i = 0; i < count; i++)
            handle.Items.Add(share.Items[i]);
        handle.HasScript = context.Session.Tracking is not null && HasScript(batch, handle.Items);
        writer.Begin(handle, in context);
        handle.IsOptional = handle is { Target: Target.Leader, Link.IsPeer: true };
        foreach (var at in handle.Items)
        {
            var (spec, session) = (SpecOf(batch, at)!, context.Session);
            var arguments = batch.ArgumentsOf(in batch[at]);
            writer.Add(spec, arguments);
            handle.IsOptional = handle.IsOptional && admission.MayRunWithoutLeader(spec, arguments, session);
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

    private static bool HasScript(CommandBatch batch, List<int> items) =>
        items.Exists(at => SpecOf(batch, at)!.IsScript);

    private static bool LoadsScript(CommandSpec spec) => spec.ExecutesOthers && spec.Name is "eval" or "eval_ro";

    private static bool HandsOver(CommandSpec spec) =>
        spec.Has(CommandFlags.Leader) || spec.IsDelete || spec.ExecutesOthers;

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

        public void Add(int at, CommandSpec spec, Target target)
        {
            if (spec.MayWrite)
                _hasOtherWrites |= !ReferenceEquals(_firstWrite ??= spec, spec);
            if (IsClosed)
                return;
            Items.Add(at);
            if (target != Target.Replica)
                (ForLeader, Target) = (Items.Count, target);
        }

        public bool HasWritesBesides(CommandSpec spec) =>
            _hasOtherWrites || (_firstWrite is not null && !ReferenceEquals(_firstWrite, spec));
    }
}
