namespace KvStore.Hosting.Tests.ClientMethods;

/// <summary>One node with a password, for tests that use keys of their own.</summary>
public sealed class ProtectedNode : IAsyncLifetime
{
    private const string Password = "p@ss,w/rd";

    private KvTestCluster _cluster = null!;

    public KvClient Client => _cluster.Client;

    public string Url => $"redis://default:{Uri.EscapeDataString(Password)}@{_cluster.ConnectionString}";

    public async Task InitializeAsync() =>
        _cluster = await KvTestCluster.StartAsync(1, static node => node.Password = Password);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();
}

[CollectionDefinition(nameof(ProtectedNode))]
public sealed class ProtectedNodeUsers : ICollectionFixture<ProtectedNode>;
