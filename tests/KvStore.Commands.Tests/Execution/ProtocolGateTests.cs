using KvStore.Commands.Execution;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Commands.Tests.Execution;

public sealed class ProtocolGateTests
{
    [Fact]
    public void A_new_command_is_refused_until_its_protocol_is_active()
    {
        var novel = new CommandSpec(
            new("server"), "novel", 1, CommandFlags.None, KeyPositions.NoKey,
            static (ref context) => context.Reply.Ok())
        {
            SinceProtocol = 99,
        };
        using var store = new TestStore(settings: new() { NewestProtocol = 99 }, table: new([novel], []));
        store.Send("novel\n").ShouldContain("'novel' needs protocol 99, but the cluster uses 14");

        store.Replica.Persistence.Restore(new ProtocolItem(Required: 99, Cluster: 0, Active: 99));

        store.Send("novel\n").ShouldBe("OK\n");
    }
}
