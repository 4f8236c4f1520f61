using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Forwarding;

public sealed class DefaultLevelTests
{
    [Theory]
    [InlineData("PING", "default default leader")]
    [InlineData("CONSISTENCY one", "one one one")]
    [InlineData("CONSISTENCY WRITE one", "one one one")]
    [InlineData("CONSISTENCY CONDITIONAL one", "one one one")]
    [InlineData("CONSISTENCY quorum", "quorum quorum quorum")]
    [InlineData("CONSISTENCY READ quorum", "quorum default leader")]
    [InlineData("CONSISTENCY leader", "leader leader leader")]
    [InlineData("ACL SETUSER default consistency=one", "one one one")]
    public void A_chosen_write_level_replaces_the_default_of_leader(string choice, string expected)
    {
        using var store = new TestStore();
        var session = new ClientSession(9, "", "", TestStore.StartMs)
        {
            DefaultLevels = new ConsistencyLevels(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader),
        };
        store.SendAs(session, choice + "\n");

        var fields = store.SendAs(session, "CONSISTENCY\n").Split('\n');
        $"{fields[1]} {fields[3]} {fields[5]}".ShouldBe(expected);
    }
}
