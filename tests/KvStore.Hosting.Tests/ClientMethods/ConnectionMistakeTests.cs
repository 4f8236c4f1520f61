using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests.ClientMethods;

public sealed class ConnectionMistakeTests
{
    [Fact]
    public void A_mistake_in_a_connection_string_is_refused_when_the_client_is_registered()
    {
        var services = new ServiceCollection();

        Should.Throw<FormatException>(() => services.AddKvStoreClient("localhost,consistancy=linearizable"))
            .Message.ShouldContain("consistancy");
        Should.Throw<FormatException>(() => services.AddKeyedKvStoreClient("other", "localhost,syncTimeout=5s"))
            .Message.ShouldContain("syncTimeout");
    }
}
