using KvStore.Host.Configuration;

namespace KvStore.Host.Tests.Configuration;

public sealed class StoreDispatcherTests
{
    [Theory]
    [InlineData("auto", "KvStore.Engine.Dispatch.LoopDispatcherConfigurator, KvStore.Engine")]
    [InlineData("sockets", "KvStore.Engine.Dispatch.CarrierDispatcherConfigurator, KvStore.Engine")]
    public void The_store_runs_where_the_bytes_of_its_clients_arrive(string transport, string type)
    {
        var arguments = new NodeArguments(null, "n1", 0, 0, [], [$"kv.gateway.transport={transport}"]);
        ConfigurationFactory.ParseString(HostConfiguration.Load(arguments, new Dictionary<string, string>()))
            .GetString("akka.actor.store-dispatcher.type")
            .ShouldBe(type);
    }
}
