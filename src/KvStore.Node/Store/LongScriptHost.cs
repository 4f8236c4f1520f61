using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Node.Clients;
using KvStore.Node.Replication;
using KvStore.Node.Shards;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Store;

/// <summary>
/// Keeps a node reachable while its store is in a long script and reads no mailbox: clients come in through the
/// <see cref="BusyInbox"/>, and a peer's <see cref="KillScript"/> through an actor of its own.
/// </summary>
internal sealed class LongScriptHost(
    LongScripts scripts, CommandDispatcher dispatcher, BusyInbox inbox, PeerDirectory peers, ClusterLink link,
    IActorRef store) : ILongScriptHost
{
    /// <summary>Listed in <c>akka.remote.trusted-selection-paths</c>.</summary>
    private const string ListenerName = "script-kill";

    // The membership in which the listener was last started.
    private ActorSystem? _listensIn;

    /// <inheritdoc/>
    public void Announce(LongScript script)
    {
        if (script.HasEnded)
        {
            foreach (var batch in inbox.Close())
                store.Tell(batch, ActorRefs.NoSender);
        }
        else
        {
            inbox.Open();
            Listen();
        }
        peers.Announce(script);
    }

    /// <inheritdoc/>
    public void ServeClients()
    {
        ActorEngine.ServeOthers();
        foreach (var batch in inbox.Take())
        {
            var status = dispatcher.RunInScript(batch.Commands, batch.Session);
            if (status == BatchStatus.Suspended)
                store.Tell(batch, ActorRefs.NoSender);
            else
                batch.OnExecuted(status);
        }
    }

    /// <summary>Takes in a peer's message.</summary>
    public void Receive(LongScript script, IActorRef sender)
    {
        // A sender other than the store selects the control connection. The script may have begun within a read of the
        // data connection, which is then not read until it ends.
        var listener = $"{sender.Path.Address}/user/{ListenerName}";
        scripts.Receive(script, kill => link.System.ActorSelection(listener).Tell(kill, link.Mediator));
    }

    private void Listen()
    {
        if (_listensIn == link.System)
            return;
        _listensIn = link.System;
        var target = scripts;
        try
        {
            _listensIn.ActorOf(Props.Create(() => new Listener(target)), ListenerName);
        }
        catch (InvalidOperationException)
        {
            // The membership has ended, so no peer hears of the script.
        }
    }

    private sealed class Listener(LongScripts scripts) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var (from, members) = (Sender.Path.Address, Cluster.Get(Context.System).State.Members);
            if (message is KillScript kill && members.Any(m => m.Address.Equals(from)))
                scripts.Receive(kill);
        }
    }
}
