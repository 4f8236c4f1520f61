using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Remote;
using KvStore.Commands.Remote.Callee;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests;

/// <summary>A node of a test cluster: runs batches and remote sessions as the store does.</summary>
internal sealed class TestHost
{
    private readonly ReplicaCluster _net;
    private readonly List<(Func<bool> IsOver, Action Continue)> _held = [];

    public TestHost(TestStore store, ReplicaCluster net)
    {
        (_net, Store) = (net, store);
        Store.ServerInfo.Data.Target = Replica;
        Store.Parts.Blocked.Woken = session => Woken.Add(session);
        Remote.Connect(
            (to, message) =>
            {
                if (!net.Loses(Replica.Incarnation, to, message))
                    net.UnderWay.Add((Replica.Incarnation, to, message));
            },
            static () => { });
    }

    public TestStore Store { get; }

    public RemoteExecution Remote => Store.Dispatcher.Remote;

    public Replica Replica => Store.Replica;

    /// <summary>The connections whose wait has ended since their batch last ran.</summary>
    public HashSet<ClientSession> Woken { get; } = [];

    /// <summary>The remote session that ran last.</summary>
    public RemoteSession? LastRemote { get; private set; }

    /// <summary>Whether large removals go on.</summary>
    public bool Removes { get; set; } = true;

    public void Tick()
    {
        Store.Parts.Blocked.Tick();
        Remote.Tick();
    }

    public void Receive(PeerMessage message)
    {
        if (message is LinkMessage ofLink)
            Remote.Receive(ofLink);
        else
            Replica.Receive(message);
    }

    /// <summary>Takes an input, and does all that follows from it on this node.</summary>
    public void Turn(Action input) => _net.Turn(Replica, _ =>
    {
        input();
        while (RunWaiting() || Remote.NeedsFlush)
        {
            Replica.Flush();
            Remote.Flush();
        }
    });

    /// <summary>Runs a batch, and holds it while it is suspended or its replies must wait.</summary>
    public void Execute(CommandBatch batch, ClientSession session, Action<BatchStatus> executed)
    {
        var status = Store.Dispatcher.Run(batch, session);
        Woken.Remove(session);
        if (status != BatchStatus.Suspended)
            _held.Add((() => session.Announcement is not { IsOver: false }, Return));
        else if (session.Waiting is { IsWoken: true, IsOver: false })
            _held.Add((() => Woken.Contains(session), Resume));
        else
            _held.Add((() => session.Closing || session.Waiting is SliceWait or { IsOver: true }, Resume));

        void Return() => executed(status);
        void Resume() => Execute(batch, session, executed);
    }

    private bool RunWaiting()
    {
        var hasRun = Store.Dispatcher.ServeWaiters();
        while (Removes && Store.Removals.HasWork && Replica.Writes.MayStamp)
            Store.Removals.RunSlice();
        Remote.Settle();
        Store.Parts.Tracking.Flush();
        for (; Remote.TryTake(out var remote); hasRun = true)
            Execute((LastRemote = remote).Commands, remote.Session, remote.OnExecuted);
        if (_held.FindIndex(static held => held.IsOver()) is not (>= 0 and var at))
            return hasRun;
        var next = _held[at].Continue;
        _held.RemoveAt(at);
        next();
        return true;
    }
}
