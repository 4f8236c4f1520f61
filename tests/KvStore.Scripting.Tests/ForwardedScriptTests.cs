using KvStore.Core.Replication.Messages;

namespace KvStore.Scripting.Tests;

public sealed class ForwardedScriptTests : IDisposable
{
    private readonly List<LuaScripts> _scripts = [];
    private readonly TestNodes _nodes;

    public ForwardedScriptTests() => _nodes = new TestNodes(scripts: NewScripts);

    public void Dispose()
    {
        _nodes.Dispose();
        _scripts.ForEach(static scripts => scripts.Dispose());
    }

    [Theory]
    [InlineData("return redis.call('incr', 'n')", "-NOREPLICAS")]
    [InlineData("#!lua\nreturn 1", "-NOREPLICAS")]
    [InlineData("#!lua flags=allow-oom\nreturn 1", "-NOREPLICAS")]
    [InlineData("#!lua flags=no-writes\nreturn 1", ":1")]
    [InlineData("return redis.call('exists', 'n')", ":0")]
    public void A_leader_with_too_few_replicas_refuses_only_a_script_that_writes(string script, string reply)
    {
        _nodes.Leader.Parts.ReplicaMinimum.Replicas = 9;

        Eval(script).ShouldStartWith(reply);
    }

    [Fact]
    public void A_script_runs_on_the_leader_with_the_permissions_that_its_user_has_on_the_gateway()
    {
        // The leader never learns of this user, as with one in a single node's configuration.
        _nodes.Cluster.Loses = static (_, _, message) => message is UsersUpdate;
        _nodes.Lines(_nodes.Follower, "ACL SETUSER shop on >secret ~shop:* +@all -del", "AUTH shop secret");

        Eval("return redis.call('incr', 'shop:n')").ShouldBe(":1\r\n");
        Eval("return redis.call('incr', 'bank')").ShouldContain("No permissions to access a key");
        Eval("return redis.call('del', 'shop:n')").ShouldContain("no permissions to run the 'del' command");
        _nodes.Leader.Replica.Leadership.Forwards.Run.ShouldBe(3);
    }

    [Fact]
    public void A_gateway_that_refuses_writes_refuses_those_of_a_script_too()
    {
        _nodes.Follower.ServerInfo.WriteRefusal = "MISCONF the disk is full";

        Eval("return redis.call('incr', 'n')").ShouldContain("MISCONF the disk is full");
        Eval("return redis.call('exists', 'n')").ShouldBe(":0\r\n");
        _nodes.Leader.Replica.Leadership.Forwards.Run.ShouldBe(0);
    }

    [Theory]
    [InlineData("return {1, 'two', {true, false}, {ok = 'fine'}, {err = 'BAD thing'}}")]
    [InlineData("redis.setresp(3) return {{double = 1.5}, {map = {a = 1}}, {set = {b = true}}, true, false}")]
    [InlineData("redis.setresp(3) return {{big_number = '123'}, {verbatim_string = {format = 'txt', string = 'a'}}}")]
    [InlineData("return {}")]
    public void Every_kind_of_reply_reaches_a_text_client_as_from_a_single_node(string script)
    {
        using var single = new TestStore(scripts: NewScripts());
        var line = $"EVAL \"{script}\" 0\n";

        _nodes.Send(_nodes.Follower, line).ShouldBe(single.Send(line));
    }

    private LuaScripts NewScripts()
    {
        _scripts.Add(Scripts.Create());
        return _scripts[^1];
    }

    private string Eval(string script) => _nodes.Send(_nodes.Follower, TestStore.Encode("EVAL", script, "0"));
}
