using System.Security.Cryptography;
using KvStore.EndToEnd.Tests.Clients;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>ASP.NET Core Data Protection, which stores its key ring in a list. One application on each node.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(SharedCluster))]
public sealed class DataProtectionTests(SharedCluster cluster)
{
    [Fact]
    public async Task A_key_made_on_one_node_unprotects_on_the_others_until_it_is_revoked()
    {
        const string ring = "ring:shared";
        await using var first = Application(0, ring);
        var cookie = first.GetDataProtector("cookie").Protect("alice");
        await cluster.WaitUntilReplicatedAsync();

        await using ServiceProvider second = Application(1, ring), third = Application(2, ring);
        second.GetDataProtector("cookie").Unprotect(cookie).ShouldBe("alice");
        third.GetDataProtector("cookie").Unprotect(cookie).ShouldBe("alice");

        var keys = third.GetRequiredService<IKeyManager>();
        keys.RevokeKey(keys.GetAllKeys().ShouldHaveSingleItem().KeyId);
        await cluster.WaitUntilReplicatedAsync();
        await using var restarted = Application(1, ring);
        Should.Throw<CryptographicException>(() => restarted.GetDataProtector("cookie").Unprotect(cookie))
            .Message.ShouldContain("revoked");
    }

    [Fact]
    public async Task Keys_made_on_all_nodes_at_once_are_all_kept()
    {
        const string ring = "ring:raced";
        var made = await cluster.OnEachNodeAsync(async node =>
        {
            await using var application = Application(node, ring);
            var keys = application.GetRequiredService<IKeyManager>();
            return Enumerable.Range(0, Races.UpTo(50))
                .Select(_ => keys.CreateNewKey(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue).KeyId)
                .ToList();
        });
        await cluster.WaitUntilReplicatedAsync();

        for (var node = 0; node < made.Length; node++)
        {
            await using var application = Application(node, ring);
            application.GetRequiredService<IKeyManager>().GetAllKeys().Select(static key => key.KeyId)
                .ShouldBe(made.SelectMany(static ids => ids), ignoreOrder: true);
        }
    }

    private ServiceProvider Application(int node, string ring) => new ServiceCollection()
        .AddDataProtection()
        .SetApplicationName("shop")
        .PersistKeysToStackExchangeRedis(cluster.Connections[node], ring)
        .Services.BuildServiceProvider();
}
