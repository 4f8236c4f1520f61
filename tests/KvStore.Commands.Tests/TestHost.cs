using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Forwarding;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests;

/// <summary>A node of a test cluster: runs batches and remote sessions as the store does.</summary>
internal sealed class TestHost
{
    private readonly ReplicaCluster _net;
    private readonly List<(Func<bool> IsOver, Action Continue)> _held = [];
    private string? _error;

    public TestHost(TestStore store, ReplicaCluster net)
    {
        (_net, Store) = (net, store);
        Store.ServerInfo.Data.Target = Replica;
        Remote.Connect(
            (to, message) =>
            {
                if (!net.Loses(Replica.Incarnation, to, message))
                    net.UnderWay.Add((Replica.Incarnation, to, message));
            },
            static () => { },
            remote => Execute(remote.Commands, remote.Session, remote.OnExecuted));
    }

    public TestStore Store { get; }

    public RemoteExecution Remote => Store.Dispatcher.Remote;

    public Replica Replica => Store.Replica;

    public ReadyQueue Ready => Store.Parts.Ready;

    /// <summary>Whether large removals go on.</summary>
    public bool Removes { get; set; } = true;

    /// <summary>Null unless its values may be cold.</summary>
    public ColdFolder? Folder { get; set; }

    public void Tick()
    {
        Store.Parts.Blocked.Tick();
        Ready.Tick();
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

    /// <summary>Fails the batches that wait, as a store does when it stops.</summary>
    public void FailWaiting(string error)
    {
        _error = error;
        Ready.Close();
        _error = null;
    }

    /// <summary>Runs a batch, and holds it while it is suspended or its replies must wait.</summary>
    public void Execute(CommandBatch batch, ClientSession session, Action<BatchStatus> executed)
    {
        if (_error is not null)
        {
            batch.Abandon(_error);
            executed(BatchStatus.Close);
            return;
        }
        var status = CommandDispatcher.Hold(batch, session) ?? Store.Dispatcher.Run(batch, session);
        if (status == BatchStatus.Suspended)
            Ready.Park(session, () => Execute(batch, session, executed));
        else
            _held.Add((() => session.Announcement is not { IsOver: false }, () => executed(status)));
    }

    private bool RunWaiting()
    {
        var hasRun = Folder?.Settle() == true;
        hasRun |= Store.Dispatcher.ServeWaiters();
        while (Removes && Store.Removals.IsDue && Replica.Writes.MayStamp)
            Store.Removals.RunSlice();
        Ready.Signals.Replica.Raise();
        Remote.Settle();
        Store.Parts.Tracking.Flush();
        Ready.GrantSlice();
        while (Ready.RunNext())
            hasRun = true;
        if (_held.FindIndex(static held => held.IsOver()) is not (>= 0 and var at))
            return hasRun;
        var next = _held[at].Continue;
        _held.RemoveAt(at);
        next();
        return true;
    }
}
