using KvStore.Commands.Users;

namespace KvStore.Commands.Tests.Users;

/// <summary>A loading node does not know yet whether ACL SETUSER has given the default user a password.</summary>
public sealed class LoadingAccessTests
{
    [Theory]
    [InlineData("CONFIG SET timeout 5", false)]
    [InlineData("CONFIG REWRITE", false)]
    [InlineData("ACL SAVE", false)]
    [InlineData("CONFIG SET timeout 5", true)]
    [InlineData("ACL LIST", true)]
    [InlineData("CLIENT PAUSE 0", true)]
    [InlineData("CONFLICTS", true)]
    [InlineData("DEBUG DIGEST", true)]
    [InlineData("KVCLUSTER DOWN a", true)]
    [InlineData("KVDATA FORGET a", true)]
    [InlineData("KVDATA DIGEST KEYS 0", true)]
    [InlineData("MONITOR", true)]
    public void The_default_user_may_not_administer_a_loading_node(string command, bool isReadingDisk)
    {
        using var store = new TestStore();
        (store.ServerInfo.Loading, store.Replica.Persistence.IsRecovering) = (true, isReadingDisk);

        store.Resp(command.Split(' ')).ShouldStartWith("-LOADING");
        store.Send($"MULTI\n{command}\nEXEC\n").ShouldContain("EXECABORT");
    }

    [Fact]
    public void A_configured_user_may_administer_a_loading_node()
    {
        using var store = new TestStore(users: ConfiguredUsers.Read(StoreCommands.Table, "pw", []));
        (store.ServerInfo.Loading, store.Replica.Persistence.IsRecovering) = (true, true);

        store.Send("AUTH pw\nCONFIG SET timeout 5\nCLIENT PAUSE 0\n").ShouldBe("OK\nOK\nOK\n");
    }

    [Theory]
    [InlineData("INFO")]
    [InlineData("KVCLUSTER STATUS")]
    [InlineData("KVDATA NODES")]
    [InlineData("KVDATA DIGEST")]
    public void A_node_that_reads_its_disk_still_reports_its_state(string command)
    {
        using var store = new TestStore();
        (store.ServerInfo.Loading, store.Replica.Persistence.IsRecovering) = (true, true);

        store.Resp(command.Split(' ')).ShouldNotStartWith("-");
    }
}
