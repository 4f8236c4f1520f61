using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>A shared cluster with the default leader timeout, as users run it.</summary>
public sealed class DefaultCluster : SharedCluster
{
    private protected override Task<ClusterUnderTest> StartAsync() =>
        ClusterUnderTest.StartAsync(3, "--set", "kv.consistency.timeout=60s");
}

/// <summary>Test classes that neither race clients of several nodes nor need an answer from every peer.</summary>
[CollectionDefinition(nameof(DefaultCluster))]
public sealed class DefaultClusterCollection : ICollectionFixture<DefaultCluster>;
