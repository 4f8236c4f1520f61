using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;
using Akka.Event;
using KvStore.AkkaCoordination;

namespace Bank;

/// <summary>The singleton: pays 1 into the account "savings" every second. Two of them would pay twice.</summary>
public sealed class StandingOrder : ReceiveActor, IWithTimers
{
    private sealed record Pay;

    public StandingOrder(IActorRef accounts)
    {
        // With the name and owner that the singleton's manager uses, Akka returns the manager's own lease.
        var system = Context.System;
        var lease = LeaseProvider.Get(system).GetLease(
            $"{system.Name}-singleton-{Context.Parent.Path}",
            KvStoreLease.ConfigPath,
            Cluster.Get(system).SelfAddress.HostPort());
        var log = Context.GetLogger();

        Receive<Pay>(_ =>
        {
            var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            // After a long pause of the process, the timer can fire before the manager stops this actor.
            if (!lease.CheckLease())
                return;
            log.Info("Standing order {0} pays at {1}", Self.Path.Uid, now);
            accounts.Tell(new Deposit("savings", 1, $"order-{now}"));
        });
        Receive<Balance>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Pay), new Pay(), TimeSpan.Zero, TimeSpan.FromSeconds(1));
}
