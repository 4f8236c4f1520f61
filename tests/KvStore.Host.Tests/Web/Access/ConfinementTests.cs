namespace KvStore.Host.Tests.Web.Access;

/// <summary>Rules on databases and renamed commands hold over HTTP, and through a node that forwards.</summary>
public sealed class ConfinementTests
{
    private const string Settings = """
        kv.clients.users = ["app on nopass ~* &* +@all db=3"]
        kv.gateway.renamed-commands = [FLUSHALL, DEL, "SET store", "SLOWLOG slow"]
        """;

    [Fact]
    public async Task Neither_a_route_nor_a_follower_gets_around_them()
    {
        await using var leader = await ApiNode.StartAsync(Settings);
        await using var follower = await ApiNode.StartAsync(Settings, join: leader);
        using var admin = follower.Client();
        using var app = follower.Client("app:any");
        var name = leader.Node.Endpoints.Status!.Name;

        (await admin.RunAsync("STORE k 0", "SELECT 3", "STORE k 3", "SLOW LEN")).ShouldNotContain("ERR");
        (await admin.RunAsync("FLUSHALL")).ShouldContain("unknown command");
        (await admin.RunAsync($"KVCLUSTER ON {name} SLOW LEN")).ShouldNotContain("ERR");
        (await admin.RunAsync($"KVCLUSTER ON {name} SLOWLOG LEN")).ShouldContain("runs only");
        (await admin.SendAsync("DELETE", "keys/k")).Text.ShouldContain("unknown command");
        (await app.GetAsync("keys/k?db=3"))["value"].ShouldBe("3");
        foreach (var path in (string[])["keys/k", "keys", "keys/k?db=1", "backup", "timeline"])
            (await app.GetAsync(path)).Outcome.ShouldBe("403 NOPERM", path);
    }
}
