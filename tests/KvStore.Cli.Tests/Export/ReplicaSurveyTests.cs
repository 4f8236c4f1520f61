using KvStore.Cli.Export.Follow;
using KvStore.Cli.Tests.Import;
using KvStore.Core.Replication.Operations;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Export;

/// <summary>The survey of a cluster in which n1 is asked, and forwards the questions to the other nodes.</summary>
public sealed class ReplicaSurveyTests : IDisposable
{
    private readonly StoreServer _server = new();
    private readonly Dictionary<string, (string Group, string States)> _nodes = [];

    public ReplicaSurveyTests() => _server.Intercept = words => words switch
    {
        ["INFO", ..] => InfoOf("n1"),
        ["KVCLUSTER", "ON", var name, "INFO", ..] => InfoOf(name),
        ["KVCLUSTER", "SHOW"] => $"%1\r\n+members\r\n*{_nodes.Count}\r\n"
            + string.Concat(_nodes.Keys.Select(static name => $"%1\r\n+name\r\n+{name}\r\n")),
        _ => null,
    };

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task A_write_that_only_its_own_node_knows_of_is_found()
    {
        _nodes["n1"] = ("g1", "n1=synced,n2=synced");
        _nodes["n2"] = ("g1", "n1=syncing,n2=synced");

        (await SurveyAsync("g1:1")).NamesOf(SyncState.Syncing).ShouldBe("n1");
    }

    [Fact]
    public async Task A_node_that_does_not_answer_is_absent_before_its_peers_notice()
    {
        _nodes["n1"] = ("g1", "n1=synced,n2=synced");

        (await SurveyAsync("g1:1")).DescribeAbsence().ShouldBe("n2 is absent");
    }

    [Fact]
    public async Task Every_group_with_keys_counts_and_no_other()
    {
        _nodes["n1"] = ("g1", "n1=synced");
        _nodes["n2"] = ("drained", "n2=synced,n3=away");
        _nodes["n4"] = ("g2", "n4=synced,n5=away");

        (await SurveyAsync("g1:1", "g2:2", "g3:3")).DescribeAbsence().ShouldBe("group g3, n5 are absent");
    }

    [Fact]
    public async Task A_node_that_has_set_data_aside_is_found()
    {
        _nodes["n1"] = ("g1", "n1=synced,n2=synced\r\nset_aside_backups:0");
        _nodes["n2"] = ("g1", "n1=synced,n2=synced\r\nset_aside_backups:1");

        (await SurveyAsync("g1:1")).WithSetAsideData.ShouldBe(["n2"]);
    }

    private string InfoOf(string name)
    {
        if (!_nodes.TryGetValue(name, out var node))
            return $"-ERR node '{name}' is unreachable\r\n";
        var text = $"node_name:{name}\r\ngroup:{node.Group}\r\nreplica_states:{node.States}\r\n";
        return $"${text.Length}\r\n{text}\r\n";
    }

    private async Task<ReplicaSurvey> SurveyAsync(params string[] generations)
    {
        var endpoint = Endpoint.Take([$"127.0.0.1:{_server.Port}"], out _);
        using var source = await SourceNode.OpenAsync(endpoint, TimeSpan.FromMinutes(1));
        return await ReplicaSurvey.OfAllNodesAsync(source, generations);
    }
}
