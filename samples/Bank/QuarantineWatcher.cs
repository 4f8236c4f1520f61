using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace Bank;

/// <summary>
/// Downs this member once another has quarantined it. Otherwise a process that was paused for longer than
/// <c>release-after</c> finds the resolver's lease free, and continues as a cluster of its own.
/// </summary>
public sealed class QuarantineWatcher : ReceiveActor
{
    public QuarantineWatcher()
    {
        var cluster = Cluster.Get(Context.System);
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Receive<ThisActorSystemQuarantinedEvent>(by =>
        {
            if (cluster.State.Members.Any(m => m.Address == by.RemoteAddress && m.Status == MemberStatus.Up))
                cluster.Down(cluster.SelfAddress);
        });
    }
}
