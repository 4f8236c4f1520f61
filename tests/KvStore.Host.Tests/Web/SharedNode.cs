using Microsoft.Extensions.Time.Testing;

namespace KvStore.Host.Tests.Web;

/// <summary>One node with a password, for the tests of its collection. They run one at a time.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    public const string Name = "web API";

    internal FakeTimeProvider Time { get; } = new();

    internal ApiNode Node { get; private set; } = null!;

    /// <summary>Logged in as the default user.</summary>
    internal ApiClient Admin { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Node = await ApiNode.StartAsync(
            """
            kv.clients.password = secret
            kv.clients.users = [
              "reader on >r ~* +@read +@connection"
              "narrow on >n ~narrow:* +scan +type +get +set"
            ]
            """,
            Time);
        Admin = Node.Client(":secret");
    }

    public async Task DisposeAsync()
    {
        Admin.Dispose();
        await Node.DisposeAsync();
    }
}

[CollectionDefinition(SharedNode.Name)]
public sealed class SharedNodeDefinition : ICollectionFixture<SharedNode>;
