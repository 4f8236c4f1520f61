using System.Collections;
using KvStore.Hocon;
using KvStore.Host.Configuration;

namespace KvStore.Host.Tests.Configuration;

public sealed class SettingsReportTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Each_setting_is_shown_with_its_origin_and_no_secret_is()
    {
        var file = Path.Combine(_folder.FullName, "node.conf");
        File.WriteAllText(file, """
            kv.gateway.port = 1
            kv.limits.line = 1k
            kv.clients.password = hidden
            kv.clients.users = ["a >pw"]
            kv.cluster.secret = new-0123456789abcdef0123456789abcdef
            kv.cluster.accepted-secret = old-0123456789abcdef0123456789abcdef
            """);
        var lines = Lines(file, ["kv.gateway.port=3"], ("KV__NODE__NAME", "environment"));

        Line(lines, "kv.gateway.port").ShouldMatch("^kv.gateway.port = 3 +# --set kv.gateway.port=");
        Line(lines, "kv.limits.line").ShouldEndWith($"# {file}:2:18");
        Line(lines, "kv.node.name").ShouldContain("KV__NODE__NAME");
        Line(lines, "kv.limits.key").ShouldMatch("^kv.limits.key = .* # default$");
        lines.ShouldAllBe(static line => !line.Contains("0123456789abcdef", StringComparison.Ordinal));
        Line(lines, "kv.clients.password").ShouldContain("(not shown)");
        string.Join('\n', lines).ShouldNotContain("hidden");
        string.Join('\n', lines).ShouldNotContain(">pw");
    }

    [Fact]
    public void A_key_that_no_table_knows_is_not_shown()
    {
        var file = Path.Combine(_folder.FullName, "node.conf");
        File.WriteAllText(file, "pw = hidden\nkv.clients.password = ${pw}\nakka.cluster.gossip-time-to-live = 3s");

        var lines = Lines(file, []);

        string.Join('\n', lines).ShouldNotContain("hidden");
        Line(lines, "akka.cluster.gossip-time-to-live").ShouldContain("3s");
    }

    [Fact]
    public void A_terminal_gets_the_chosen_settings_and_the_number_of_the_others()
    {
        var arguments = new NodeArguments(null, null, null, null, [], ["kv.gateway.port=3"]);
        var all = SettingsReport.Lines(arguments, new Hashtable());
        var defaults = all.Count(static line => line.EndsWith("# default", StringComparison.Ordinal));

        var lines = SettingsReport.Lines(arguments, new Hashtable(), showsDefaults: false);

        Line(lines, "kv.gateway.port").ShouldStartWith("kv.gateway.port = 3");
        lines.Count.ShouldBe(all.Count - defaults + 1);
        lines[^1].ShouldStartWith($"# {defaults} settings have their defaults");
    }

    [Fact]
    public void What_is_wrong_is_said_instead()
    {
        var error = Should.Throw<HoconException>(() => Lines(file: null, ["kv.gateway.prot=3"]));
        error.Message.ShouldContain("kv.gateway.prot");
    }

    private static string Line(IEnumerable<string> lines, string path) =>
        lines.Single(l => l.StartsWith(path + " ", StringComparison.Ordinal));

    private static IReadOnlyList<string> Lines(string? file, string[] set, params (string, string)[] environment)
    {
        var variables = new Hashtable();
        foreach (var (name, value) in environment)
            variables.Add(name, value);
        return SettingsReport.Lines(new NodeArguments(file, null, null, null, [], set), variables);
    }
}
