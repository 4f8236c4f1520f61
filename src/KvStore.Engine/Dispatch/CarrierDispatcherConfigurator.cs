using System.Collections.Concurrent;
using Akka.Dispatch;

namespace KvStore.Engine.Dispatch;

/// <summary>
/// The <c>type</c> of a dispatcher whose actors run on the store's loop when they get a message there, and on the
/// <see cref="NodeThreads"/> otherwise. With <c>only-below</c>, actors outside that path always use those.
/// An application's actors may block, so they get the .NET thread pool instead of the node's threads.
/// </summary>
public sealed class CarrierDispatcherConfigurator : MessageDispatcherConfigurator
{
    private const string Mediator = "/system/distributedPubSubMediator/";

    private readonly MessageDispatcher _dispatcher;

    /// <summary>Called by Akka.NET.</summary>
    public CarrierDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites)
    {
        _dispatcher = WantsStock(Config)
            ? new DispatcherConfigurator(Config, prerequisites).Dispatcher()
            : new CarrierDispatcher(this);
    }

    /// <inheritdoc/>
    public override MessageDispatcher Dispatcher() => _dispatcher;

    // Every dispatcher without a type inherits that of the default dispatcher. A user's own must get Akka.NET's, and so
    // must the default, internal or store dispatcher if it names an executor.
    private static bool WantsStock(Config config) =>
        config.GetString("only-below") == Mediator
        && (config.GetString("id") is "akka.actor.default-dispatcher" or "akka.actor.internal-dispatcher"
                or LoopDispatcherConfigurator.StoreDispatcher
            ? config.GetString("executor") != "default-executor"
            : !config.GetString("id").StartsWith("akka.", StringComparison.Ordinal));

    // The path does not tell: the node has actors below /user, and Akka.Cluster.Sharding puts a user's below /system.
    private static bool BelongsToNode(Type actor) => actor.Assembly.GetName().Name is "KvStore.Engine" or "KvStore.Node"
        or "Akka" or "Akka.Remote" or "Akka.Cluster" or "Akka.Cluster.Tools" or "Akka.Discovery";

    private sealed class CarrierDispatcher(MessageDispatcherConfigurator configurator)
        : ThreadlessDispatcher(configurator)
    {
        private readonly string? _onlyBelow =
            configurator.Config.GetString("only-below") is { Length: > 0 } path ? path : null;

        // The mailboxes of the actors below that path: ExecuteTask is not told whose mailbox it gets.
        private readonly ConcurrentDictionary<IRunnable, bool> _carriers = new(ReferenceEqualityComparer.Instance);
        private readonly ConcurrentDictionary<IRunnable, bool> _foreign = new(ReferenceEqualityComparer.Instance);

        public override void Attach(ActorCell cell)
        {
            if (_onlyBelow is not null
                && cell.Self.Path.ToStringWithoutAddress().StartsWith(_onlyBelow, StringComparison.Ordinal))
                _carriers[cell.Mailbox!] = true;
            if (!BelongsToNode(cell.Props.Type))
                _foreign[cell.Mailbox!] = true;
            base.Attach(cell);
        }

        public override void Detach(ActorCell cell)
        {
            _carriers.TryRemove(cell.Mailbox!, out _);
            _foreign.TryRemove(cell.Mailbox!, out _);
            base.Detach(cell);
        }

        protected override void ExecuteTask(IRunnable run)
        {
            if (LoopTurns.Current is { } turns && (_onlyBelow is null || _carriers.ContainsKey(run)))
                turns.RunCarrier(run);
            else if (run is not Mailbox || _foreign.ContainsKey(run))
                ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
            else
                NodeThreads.Post(run);
        }
    }
}
