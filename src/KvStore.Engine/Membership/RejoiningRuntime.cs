using Akka.Actor.Setup;
using KvStore.Engine.Downing;
using KvStore.Engine.Logging;
using KvStore.Engine.Seam;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Membership;

// The membership's system has a proxy that forwards only other members' messages to the store. When a membership ends
// other than by a leave or a stop, the runtime starts another system with a new uid, and contacts the seeds and former
// members. Two additions speed up recovery. A downed member is marked as terminated at once, so that its successor can
// join, and a node does not mark peers unreachable because of its own pause.

/// <summary>
/// A node whose store and gateway outlive its membership. Akka.NET lets an actor system join a cluster once, so they
/// live in a local system, and each membership gets a system of its own.
/// </summary>
internal sealed class RejoiningRuntime : INodeRuntime
{
    /// <summary>With the pauses more than a minute: enough for another process to release the port.</summary>
    private const int MaxFailedStarts = 12;

    private const string LocalSettings = """
        akka.actor.provider = local
        akka.coordinated-shutdown.phases.cluster-leave.timeout = 30s
        """;

    private const string MemberSettings = """
        # In this phase a node that was told to leave drains its gateway.
        akka.coordinated-shutdown.phases.service-unbind.timeout = 15s
        # The proxy has the store's path. With the store's dispatcher it would get a loop and a thread of its own.
        akka.actor.deployment { "/node/store" { dispatcher = akka.actor.carrier-dispatcher } }
        """;

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RemotingLogCounters _logged = new();
    private readonly ILoggingAdapter _log;
    private readonly PeerEndpoint? _endpoint;
    private readonly DowningSetup? _downing;
    private readonly OutsideLine _outside;
    private readonly Func<ActorSystemSetup, ActorSystem> _createSystem;
    private Config _config;

    // Null until the node has been a member.
    private IReadOnlyList<Address>? _formerMembers;

    // Written under the lock, so that the store hears of every membership after the one that it has attached to.
    private volatile MemberSystem _member = null!;
    private volatile IActorRef? _store;

    private RejoiningRuntime(
        ActorSystem local, Func<ActorSystemSetup, ActorSystem> createSystem, Config config, bool hasOwnTransport)
    {
        (System, _createSystem) = (local, createSystem);
        _config = ConfigurationFactory.ParseString(MemberSettings).WithFallback(config);
        _log = Akka.Event.Logging.GetLogger(local, "membership");
        _endpoint = hasOwnTransport ? PeerTransport.Open(config, local) : null;
        // The rule may keep both sides of a split, and only this transport lets them merge again.
        if (_endpoint is not null && DowningPolicy.From(config) is { } policy)
        {
            _downing = new DowningSetup(policy, _endpoint.HasHeard);
            _config = MajorityDowningProvider.Selection.WithFallback(_config);
        }
        _endpoint?.OnStopped = peer => _store?.Tell(new PeerStopped(peer), ActorRefs.NoSender);
        _outside = new OutsideLine(_endpoint, JoinInstead);
    }

    public ActorSystem System { get; }

    public ClusterMembership Membership => _member.Membership;

    public IOutsideLine Outside => _outside;

    public bool HasDowningRule => _downing is not null;

    public bool HasDirectFrames => _endpoint is not null;

    public RemotingStatistics? Statistics => _endpoint?.Context.Statistics(_logged.TooLarge, _logged.Undeliverable);

    public IReadOnlyList<PeerStatistics>? Peers => _endpoint?.Context.Peers.Statistics();

    public NodeLog? Log => (System.Settings.StdoutLogger as ConsoleLogger)?.Node;

    /// <summary>Starts the local system and the first membership.</summary>
    public static async Task<INodeRuntime> StartAsync(
        Func<ActorSystemSetup, ActorSystem> createSystem, Config config, bool hasOwnTransport)
    {
        var localConfig = ConfigurationFactory.ParseString(LocalSettings).WithFallback(config);
        var local = createSystem(ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(localConfig)));
        RejoiningRuntime? runtime = null;
        try
        {
            runtime = new RejoiningRuntime(local, createSystem, config, hasOwnTransport);
            var self = runtime._endpoint?.Address ?? StockTransport.Address(config, local.Name);
            await runtime.JoinAsync(SeedPlan.AtStart(config, self));
        }
        catch
        {
            runtime?._endpoint?.Dispose();
            await local.Terminate();
            throw;
        }
        var memberships = runtime.RunAsync();
        // For a local system that is terminated without its coordinated shutdown.
        local.RegisterOnTermination(() => runtime._drained.TrySetResult());
        CoordinatedShutdown.Get(local).AddTask(CoordinatedShutdown.PhaseClusterLeave, "leave-cluster", async () =>
        {
            runtime._drained.TrySetResult();
            await memberships;
            return Done.Instance;
        });
        return runtime;
    }

    public ClusterMembership Attach(IActorRef store)
    {
        lock (_gate)
        {
            _store = store;
            return Membership;
        }
    }

    public void ReportMembers(Func<Member, string?> votesIn, Func<Member, bool> isUnheard) =>
        _downing?.Policy.Update(votesIn, isUnheard);

    public IReadOnlyList<ActorSummary> ListActors(string start, int depth) =>
    [
        .. new ActorTree("store", start).List(System, depth),
        .. new ActorTree("cluster", start).List(Membership.System, depth),
    ];

    public void CountSent(int sizeBytes) => _endpoint?.Backlog.CountSent(sizeBytes);

    public bool TrySendDirect(Address member, object message, Func<object, byte[]> encode) =>
        _endpoint?.TrySendDirect(member, encode(message)) == true;

    public void ReceiveDirect(Func<byte[], object> decode)
    {
        var members = new MemberAddresses();
        _endpoint?.OnDirect = (from, content) =>
        {
            if (members.Contains(Membership.Cluster, from))
                _store?.Tell(decode(content.ToArray()), ActorRefs.NoSender);
        };
    }

    private async Task RunAsync()
    {
        // With port 0 the system has chosen one, by which the others know this node.
        const string port = $"{StockTransport.Section}.port";
        if (_endpoint is null && _config.GetInt(port) == 0)
            _config = ConfigurationFactory.ParseString($"{port} = {_member.Address.Port}").WithFallback(_config);
        try
        {
            while (await Task.WhenAny(_drained.Task, _member.Terminated) != _drained.Task)
            {
                if (_member.WasToldToLeave)
                    await DrainAsync(CoordinatedShutdown.ClusterLeavingReason.Instance);
                else if (!await TryRejoinAsync())
                    await DrainAsync(CoordinatedShutdown.ClusterDowningReason.Instance);
            }
            _member.Leave();
            await _member.Terminated;
            ResolveCache.Release(_member.Membership.System);
        }
        catch (Exception error)
        {
            _log.Error(error, "can't keep this node in its cluster: stopping");
            _ = DrainAsync(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
        finally
        {
            _endpoint?.Dispose();
        }
    }

    // Shuts the local system down, and completes when it has come to the phase in which it waits for the membership.
    private Task DrainAsync(CoordinatedShutdown.Reason reason)
    {
        _ = CoordinatedShutdown.Get(System).Run(reason);
        return _drained.Task;
    }

    private async Task<bool> TryRejoinAsync()
    {
        var ended = _member;
        ResolveCache.Release(ended.Membership.System);
        var plan = PlanAfter(ended);
        if (ended.HasJoined)
            _log.Warning("this node is out of its cluster; it keeps serving and is trying to rejoin");
        // A membership that ended without joining may end again at once.
        for (var failures = ended.HasJoined ? 0 : 1; failures <= MaxFailedStarts; failures++)
        {
            if (await Task.WhenAny(_drained.Task, Task.Delay(TimeSpan.FromSeconds(failures))) == _drained.Task)
                return true;
            try
            {
                await JoinAsync(plan);
                return true;
            }
            catch (Exception error)
            {
                _log.Error("can't start a new membership: {0}", error.GetBaseException().Message);
            }
        }
        return false;
    }

    private SeedPlan PlanAfter(MemberSystem ended)
    {
        // A membership that was never let in knows no members, and leaves what the one before it knew.
        if (ended.HasJoined)
            _formerMembers = [.. ended.MoveTargets.Union(ended.FormerMembers).Take(KnownMembers.MaxAddresses)];
        return ended.MoveTargets.Count > 0 ? SeedPlan.ToAsk(ended.MoveTargets)
            : _formerMembers is null ? SeedPlan.AtStart(_config, ended.Address)
            : _outside.IsOpen ? SeedPlan.ToAsk(_formerMembers)
            : SeedPlan.ToRejoinWithoutElection(_config, ended.Address, _formerMembers);
    }

    private async Task JoinAsync(SeedPlan plan)
    {
        var member = await MemberSystem.StartAsync(
            _createSystem, _config, plan, _endpoint, _downing, () => _store, _outside.OnRemoved);
        member.BeforeLeaving(() => DrainAsync(CoordinatedShutdown.ClusterLeavingReason.Instance));
        _logged.Watch(member.Membership.System);
        lock (_gate)
        {
            _member = member;
            _store?.Tell(member.Membership, ActorRefs.NoSender);
        }
    }

    // Called on the store's turn.
    private void JoinInstead(IReadOnlyCollection<Address> others)
    {
        var member = _member;
        if (member.HasJoined || !member.Membership.Cluster.State.Members.IsEmpty)
            member.MoveTo(others);
        else
            member.AlsoAsk(others);
    }
}
