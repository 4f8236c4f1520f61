using KvStore.Actors.Remoting;
using KvStore.Actors.Tests.Fixtures;

namespace KvStore.Conformance.Fixtures;

/// <summary>Systems that reach each other over a network in memory.</summary>
internal static class Systems
{
    public static ActorSystemSetup SetupOf(string hocon) => BootstrapSetup.Create()
        .WithConfig(ConfigurationFactory.ParseString(hocon))
        .And(new TransportSetup(MemoryNetwork.Running.Attach));
}
