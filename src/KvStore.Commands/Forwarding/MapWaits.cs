using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication.Facets;

namespace KvStore.Commands.Forwarding;

/// <summary>
/// Commands that cannot be sent anywhere just now, because their slots are fenced or two nodes disagree about the map.
/// They are admitted again when the map changes, or with the next tick. Used on the store's turn.
/// </summary>
internal sealed class MapWaits(CommandExecutor executor)
{
    /// <summary>A fence takes milliseconds unless a node has failed.</summary>
    private const long MaxFenceMs = 5_000;

    /// <summary>A command is sent again at once this often, and then with each tick.</summary>
    private const int QuickRetries = 3;

    /// <summary>About five seconds of ticks.</summary>
    private const int MaxRetries = 50;

    /// <summary>A bounce this long after the last one begins a new count.</summary>
    private const long ForgetAfterMs = 1_000;

    private readonly Groups _groups = executor.Views.Replica.Groups;
    private readonly List<MapWait> _waiting = [];
    private readonly HashSet<IncarnationId> _offered = [];
    private long _changedAtMs;

    /// <summary>Has a command wait for the end of a fence, unless that is overdue.</summary>
    public Verdict AwaitFence(ref CommandContext context) =>
        _groups.RunningMs - _changedAtMs >= MaxFenceMs
            ? Verdict.Refuse(Errors.SlotMoving, context.Spec.Role)
            : Wait(ref context);

    /// <summary>Reacts to a node that has not run a command. Null if the command may be admitted again now.</summary>
    /// <param name="node">The node.</param>
    /// <param name="epoch">The epoch of its map.</param>
    /// <param name="context">The command.</param>
    public Verdict? AfterBounce(IncarnationId node, long epoch, ref CommandContext context)
    {
        var (session, nowMs) = (context.Session, _groups.RunningMs);
        var count = nowMs - session.Bounces.LastMs > ForgetAfterMs ? 1 : session.Bounces.Count + 1;
        session.Bounces = count > MaxRetries ? default : new(count, nowMs);
        if (count > MaxRetries)
            return Verdict.Refuse(Errors.SlotMoving, context.Spec.Role);
        if (epoch > _groups.Map.Epoch)
            _groups.FetchMap(node);
        else if (epoch < _groups.Map.Epoch && _offered.Add(node))
            _groups.OfferMap(node);
        // The retry must follow the offer, which leaves with this turn.
        return epoch > _groups.Map.Epoch || count > QuickRetries ? Wait(ref context) : null;
    }

    /// <summary>Suspends a command until the map changes, or the next tick.</summary>
    public Verdict Wait(ref CommandContext context)
    {
        var wait = new MapWait(executor, context.Session);
        _waiting.Add(wait);
        wait.Suspension =
            context.Spec.Has(CommandFlags.Blocking) ? executor.Blocked.WaitElsewhere(context.Session, wait.End) : wait;
        context.Suspend(wait.Suspension);
        return Verdict.Wait;
    }

    public void OnMapChanged()
    {
        _changedAtMs = _groups.RunningMs;
        WakeAll();
    }

    public void WakeAll()
    {
        _offered.Clear();
        _waiting.ForEach(static wait => wait.End());
        _waiting.Clear();
    }

    private sealed class MapWait(CommandExecutor executor, ClientSession session) : ISuspension
    {
        /// <summary>This, or the blocking command that it is for.</summary>
        public ISuspension Suspension { get; set; } = null!;

        public bool IsOver { get; private set; }

        public bool IsBlocked => false;

        public bool IsWoken => true;

        public void End()
        {
            // A batch that came back from sending its earlier replies may have gone on without waiting.
            var isAwaited = !IsOver && session.Waiting == Suspension;
            IsOver = true;
            if (isAwaited)
                executor.Blocked.Wake(session);
        }
    }
}
