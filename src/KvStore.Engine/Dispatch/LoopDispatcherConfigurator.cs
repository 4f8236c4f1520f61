using Akka.Dispatch;
using KvStore.Loop;

namespace KvStore.Engine.Dispatch;

/// <summary>The <c>type</c> of a dispatcher whose actors run on one socket loop and nowhere else.</summary>
public sealed class LoopDispatcherConfigurator : MessageDispatcherConfigurator
{
    /// <summary>The path at which the store's dispatcher is configured.</summary>
    public const string StoreDispatcher = "akka.actor.store-dispatcher";

    private readonly Lazy<LoopDispatcher> _dispatcher;

    /// <summary>Called by Akka.NET.</summary>
    public LoopDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new(() => new LoopDispatcher(this));

    /// <inheritdoc/>
    public override MessageDispatcher Dispatcher() => _dispatcher.Value;

    /// <summary>The loop of a system's store dispatcher; null where that has none.</summary>
    internal static PollLoop? LoopOf(ActorSystem system) =>
        system.Dispatchers.HasDispatcher(StoreDispatcher) ? LoopOf(system.Dispatchers.Lookup(StoreDispatcher)) : null;

    /// <summary>The loop of a dispatcher; null where that has none.</summary>
    internal static PollLoop? LoopOf(MessageDispatcher dispatcher) => (dispatcher as LoopDispatcher)?.Turns.Loop;

    private sealed class LoopDispatcher : ThreadlessDispatcher
    {
        public LoopDispatcher(MessageDispatcherConfigurator configurator)
            : base(configurator)
        {
            Turns = new LoopTurns(ReportFailure);
            _ = configurator.Prerequisites.Settings.System.WhenTerminated.ContinueWith(
                _ => Turns.Loop.Release(), TaskScheduler.Default);
        }

        public LoopTurns Turns { get; }

        protected override void ExecuteTask(IRunnable run) => Turns.RunResident(run);
    }
}
