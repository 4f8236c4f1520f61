using Akka.Dispatch;

namespace KvStore.Engine.Dispatch;

/// <summary>Base of the dispatchers that have no executor to start or stop.</summary>
internal abstract class ThreadlessDispatcher : MessageDispatcher
{
    protected ThreadlessDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        Id = configurator.Config.GetString("id");
        Throughput = configurator.Config.GetInt("throughput");
        ShutdownTimeout = configurator.Config.GetTimeSpan("shutdown-timeout");
    }

    // Akka.NET calls this whenever a dispatcher has no actors, and may use the dispatcher again afterwards.
    protected override void Shutdown()
    {
    }
}
