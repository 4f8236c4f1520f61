using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed class ConnectionWarningTests(ProtectedNode node)
{
    [Fact]
    public async Task Registered_clients_warn_of_their_connection_strings_in_the_log_of_the_application()
    {
        using var log = new LogLines();
        var endpoint = node.Url.Split('@')[1];
        await using var services = new ServiceCollection().AddSingleton<ILoggerFactory>(log)
            .AddKvStoreClient($"{endpoint},consistancy=linearizable")
            .AddKeyedKvStoreClient("other", $"{endpoint},syncTimeout=5s")
            .BuildServiceProvider();

        services.GetRequiredService<KvClient>();
        services.GetRequiredKeyedService<KvClient>("other");

        (log.Has("consistancy"), log.Has("syncTimeout")).ShouldBe((true, true));
    }
}
