using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

[Trait("Category", "Gate")]
public sealed class StoredUserTests : FixtureSpec
{
    [Fact]
    public async Task On_a_folder_held_at_protocol_19_the_ACL_file_replaces_only_users_that_no_command_has_changed()
    {
        var folder = await ExtractAsync("protocol19-users");
        var file = Path.Combine(folder, "users.acl");
        await File.WriteAllTextAsync(file, "user shop on >new\nuser blog on >old");

        await using var node = await NodeUnderTest.StartAsync(
            "n1", seeds: [], dataFolder: Path.Combine(folder, "data"), more: ["--set", $"kv.clients.acl-file={file}"]);

        await Eventually.AreTrueAsync(
            async () => await node.AskAsync("AUTH shop new") == "OK"
                && node.Output.Contains("protocol-limit 19 is ignored", StringComparison.Ordinal),
            () => node.Output);
        foreach (var login in (string[])["blog set", "own x"])
            (await node.AskAsync($"AUTH {login}")).ShouldBe("OK");
    }
}
