using Akka.Actor;
using KvStore.Hosting;

namespace KvStore.AkkaHosting;

/// <summary>
/// Stops a system's own node. As a system actor it stops after the user's actors, and before <c>WhenTerminated</c>
/// completes. <c>RegisterOnTermination</c> would not do: that task waits only for the latest callback.
/// </summary>
internal sealed class NodeStopper : ReceiveActor, IDisposable
{
    private readonly KvNode _node;
    private readonly CancellationTokenSource _outOfTime = new();
    private readonly CancellationTokenRegistration _countdown;

    public NodeStopper(KvNode node, TimeSpan limit, CancellationToken hostStopping)
    {
        _node = node;
        // Akka.Hosting does not pass the host's token on.
        _countdown = hostStopping.Register(() => _outOfTime.CancelAfter(limit));
    }

    public void Dispose()
    {
        _countdown.Dispose();
        _outOfTime.Dispose();
    }

    protected override void PostStop()
    {
#pragma warning disable VSTHRD002 // An actor can delay its stop only by blocking; the node has its own actor systems.
        _node.StopAsync(_outOfTime.Token).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        HostedNode.SetExitCodeIfFailed(_node);
        Dispose();
    }
}
