using System.Diagnostics.CodeAnalysis;
using KvStore.Commands.Dispatch;
using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Routing;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Commands.Hosting;

/// <summary>
/// The store's handle on the links between groups, both those of its own clients and those of other gateways. A pure
/// state machine. After any call, run the guests that <see cref="TryTake"/> gives, and the batches that were woken.
/// </summary>
public sealed class GroupLinks
{
    private readonly CommandExecutor _executor;
    private readonly Replica _replica;
    private readonly Router _router;
    private readonly MapWaits _waits;
    private readonly Guests _guests;
    private RangeSet _owned;
    private long _tickedMs;

    /// <summary>Connects a dispatcher to the other groups.</summary>
    /// <param name="dispatcher">Routes the commands of this node's clients.</param>
    /// <param name="send">Sends a message to another node, at most once.</param>
    /// <param name="flushNeeded">Asks for a call of <see cref="Flush"/> at the end of this round.</param>
    public GroupLinks(CommandDispatcher dispatcher, Action<IncarnationId, PeerMessage> send, Action flushNeeded)
    {
        ArgumentNullException.ThrowIfNull(dispatcher);
        (_executor, _router, _waits) = (dispatcher.Executor, dispatcher.Router, dispatcher.MapWaits);
        _replica = _executor.Views.Replica;
        (_router.Post.Transmit, _router.Post.FlushNeeded) = (send, flushNeeded);
        _guests = new(_executor, _router.Post);
        _owned = _replica.Groups.Owned;
        _replica.Groups.MapChanged += (_, _) => OnMapChanged();
    }

    /// <summary>True while other gateways have links to this node, and would lose commands if it stopped.</summary>
    public bool IsHosting => _guests.HasLinks;

    /// <summary>Takes in a message of a link.</summary>
    public void Receive(LinkMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.Address.To != _replica.Incarnation)
            return;
        if (message.Address.IsFromGateway)
            _guests.Receive(message);
        else
            _router.Hosts.Receive(message);
    }

    /// <summary>Takes the next guest whose batch must run. Give it back with <see cref="Guest.OnExecuted"/>.</summary>
    public bool TryTake([NotNullWhen(true)] out Guest? guest) => _guests.TryTake(out guest);

    /// <summary>Sends the requests and replies of this round.</summary>
    public void Flush()
    {
        _guests.WriteReplies();
        _router.Post.Flush();
        while (_router.Post.Loopback.TryDequeue(out var message))
            Receive(message);
    }

    /// <summary>Time has passed; called about ten times a second.</summary>
    public void Tick()
    {
        var passedMs = _replica.Groups.RunningMs - _tickedMs;
        _tickedMs += passedMs;
        if (!_replica.Groups.IsActive && !_router.Hosts.HasLinks && !_guests.HasLinks)
            return;
        _router.Tick(passedMs);
        _guests.Tick(passedMs);
        _waits.WakeAll();
    }

    // This node sees no further change of the keys that have moved away.
    private void OnMapChanged()
    {
        var lost = _owned.Without(_replica.Groups.Owned);
        _owned = _replica.Groups.Owned;
        if (!lost.IsEmpty)
        {
            _executor.Watched.BreakIn(lost);
            _executor.Tracking.InvalidateAll();
        }
        _waits.OnMapChanged();
    }
}
