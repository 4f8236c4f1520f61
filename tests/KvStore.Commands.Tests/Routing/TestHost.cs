using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Hosting;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A node of <see cref="TestGroups"/>: runs batches, guests and requests as the store does.</summary>
internal sealed class TestHost
{
    private readonly ReplicaCluster _net;
    private readonly ForwardedExecutor _forwarded;
    private readonly List<(Func<bool> IsOver, Action Continue)> _held = [];
    private readonly HashSet<ClientSession> _woken = [];
    private bool _needsFlush;

    public TestHost(Replica replica, ReplicaCluster net, IScripts? scripts)
    {
        (_net, Store) = (net, new TestStore(scripts: scripts, replica: replica));
        Store.ServerInfo.Data.Target = replica;
        _forwarded = new(Store.Executor);
        Store.Executor.Blocked.Woken = session => _woken.Add(session);
        Links = new(
            Store.Dispatcher,
            (to, message) =>
            {
                if (!net.Loses(replica.Incarnation, to, message))
                    net.UnderWay.Add((replica.Incarnation, to, message));
            },
            () => _needsFlush = true);
    }

    public TestStore Store { get; }

    public GroupLinks Links { get; }

    public Replica Replica => Store.Replica;

    /// <summary>Whether large removals go on.</summary>
    public bool Removes { get; set; } = true;

    public void Tick()
    {
        Store.Executor.Blocked.Tick();
        Links.Tick();
    }

    public void Receive(PeerMessage message)
    {
        if (message is LinkMessage ofLink)
            Links.Receive(ofLink);
        else
            Replica.Receive(message);
    }

    /// <summary>Takes an input, and does all that follows from it on this node.</summary>
    public void Turn(Action input) => _net.Turn(Replica, _ =>
    {
        input();
        while (RunWaiting() || _needsFlush)
        {
            _needsFlush = false;
            Links.Flush();
        }
    });

    /// <summary>Runs a batch, and holds it while it is suspended or its replies must wait.</summary>
    public void Execute(CommandBatch batch, ClientSession session, Action<BatchStatus> executed)
    {
        var status = Store.Dispatcher.Run(batch, session);
        var write = Store.Dispatcher.StartWritePhase(session);
        _woken.Remove(session);
        if (status != BatchStatus.Suspended)
            _held.Add((() => write is not { IsOver: false } && session.Announcement is not { IsOver: false }, Return));
        else if (session.Waiting is { IsWoken: true, IsOver: false })
            _held.Add((() => _woken.Contains(session), Resume));
        else
            _held.Add((() => session.Closing || session.Waiting is SlicedReply or { IsOver: true }, Resume));

        void Return() => executed(status);
        void Resume() => Execute(batch, session, executed);
    }

    private bool RunWaiting()
    {
        var (leadership, hasRun) = (Replica.Leadership, Store.Dispatcher.ServeWaiters());
        while (Removes && Store.Removals.HasWork && Replica.Data.MayWriteNow)
            Store.Removals.RunSlice();
        while (leadership.TryTake(out var request))
        {
            if (_forwarded.Run(request) is { } reply)
                leadership.Answer(request, reply);
        }
        while (_forwarded.Served.TryDequeue(out var served))
            leadership.Answer(served.Request, served.Reply);
        Store.Executor.Tracking.Flush();
        for (; Links.TryTake(out var guest); hasRun = true)
            Execute(guest.Commands, guest.Session, guest.OnExecuted);
        if (_held.FindIndex(static held => held.IsOver()) is not (>= 0 and var at))
            return hasRun;
        var next = _held[at].Continue;
        _held.RemoveAt(at);
        next();
        return true;
    }
}
