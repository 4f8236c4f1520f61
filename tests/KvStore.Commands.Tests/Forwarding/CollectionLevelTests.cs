namespace KvStore.Commands.Tests.Forwarding;

public sealed class CollectionLevelTests : IDisposable
{
    private readonly TestNodes _nodes = new();

    private long Requests => _nodes.Follower.Replica.Leadership.Forwards.Sent;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("CONDITIONAL leader", "SADD s m", 1)]
    [InlineData("CONDITIONAL linearizable", "SADD s m", 1)]
    [InlineData("WRITE one CONDITIONAL leader", "SADD s m", 1)]
    [InlineData("CONDITIONAL one", "SADD s m", 0)]
    [InlineData("CONDITIONAL leader", "LMPOP 1 q LEFT", 1)]
    public void A_write_to_a_collection_runs_on_the_leader_unless_the_client_chooses_level_one(
        string levels, string command, int requests)
    {
        _nodes.Lines(_nodes.Follower, "CONSISTENCY " + levels, command).ShouldNotContain("ERR");

        Requests.ShouldBe(requests);
    }

    [Theory]
    [InlineData("SADD k m", "DEL missing k", 1)]
    [InlineData("RPUSH k a", "UNLINK k", 1)]
    [InlineData("HSET k f v", "DEL missing k", 1)]
    public void A_deletion_that_finds_a_key_is_forwarded(
        string write, string delete, int requests)
    {
        _nodes.Lines(_nodes.Leader, write);
        _nodes.Exchange();

        _nodes.Lines(_nodes.Follower, delete, "EXISTS k").ShouldBe("1 0");
        Requests.ShouldBe(requests);
    }
}
