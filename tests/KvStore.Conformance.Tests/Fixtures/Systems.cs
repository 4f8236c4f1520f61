using Akka.Actor.Setup;

namespace KvStore.Conformance.Fixtures;

/// <summary>Systems that reach each other over loopback TCP, with the dispatchers and transport of a node.</summary>
internal static class Systems
{
    public static ActorSystemSetup SetupOf(string hocon) => ActorSystemSetup.Create(
        BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString($"{EngineSettings.OfNode}\n{hocon}")));
}
