namespace KvStore.Hosting.Tests.Journal;

/// <summary>The node that the specs share. They run one at a time, each with a key prefix of its own.</summary>
public sealed class JournalCluster : IAsyncLifetime
{
    public KvTestCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Cluster = await KvTestCluster.StartAsync(1, static node => node.Hocon = "kv.limits.value = 1m");

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}

[CollectionDefinition(nameof(JournalCluster))]
public sealed class JournalClusterUsers : ICollectionFixture<JournalCluster>;
