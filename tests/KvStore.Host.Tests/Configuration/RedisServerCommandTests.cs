using System.Text.Json;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The image's entry point takes the commands that Compose files give to Redis's image.</summary>
public sealed class RedisServerCommandTests : IDisposable
{
    private readonly RedisConfFolder _volume = new();
    private IReadOnlyList<string> _warnings = [];

    public RedisServerCommandTests()
    {
        foreach (var line in Dockerfile)
        {
            if (line.Split(' ', '=') is ["ENV", var name, var value])
                _volume.Variables[name] = value;
        }
    }

    private static string[] Dockerfile => File.ReadAllLines(Path.Combine(Repository.Root, "Dockerfile"));

    public void Dispose() => _volume.Dispose();

    [Theory]
    [InlineData("redis-server", 6379)]
    [InlineData("/usr/local/bin/valkey-server --port 7001", 7001)]
    [InlineData("redis-server redis.conf", 7000)]
    [InlineData("redis-server FILE --port 7001", 7001)]
    [InlineData("FILE", 7000)]
    [InlineData("FILE --port 7001 --name n2", 7001)]
    public void A_command_may_name_the_server_and_a_file(string command, int port)
    {
        var file = _volume.Write("redis.conf", "port 7000");

        var gateway = NodeSettings.From(Load([.. command.Split(' ').Select(w => w == "FILE" ? file : w)])).Gateway!;

        (gateway.Host, gateway.Port).ShouldBe(("0.0.0.0", port));
        _warnings.ShouldContain(static text => text.StartsWith("protected mode is off", StringComparison.Ordinal));
    }

    [Fact]
    public void The_files_of_Redis_are_found_in_the_volume() => Load("redis-server", "--appendonly", "yes")
        .GetString("kv.import.aof").ShouldBe(_volume.PathOf("appendonlydir/appendonly.aof.manifest"));

    [Theory]
    [InlineData("redis-server --protected-mode yes")]
    [InlineData("redis-server --set kv.protected-mode=on")]
    [InlineData("--appendonly yes")]
    public void Protected_mode_stays_on_unless_the_node_stands_in_for_the_image_of_Redis(string command) =>
        Should.Throw<NodeSettingsException>(() => NodeSettings.From(Load(command.Split(' '))))
            .Message.ShouldContain("without a password");

    [Fact]
    public void Outside_the_image_only_this_machine_is_admitted()
    {
        _volume.Variables.Clear();

        NodeSettings.From(Load("redis-server")).Gateway!.Host.ShouldBe("127.0.0.1");
    }

    [Fact]
    public void The_value_of_an_option_is_not_taken_for_a_file()
    {
        string[] words = ["node", "--name", "redis-server", "--config", "/a.conf", "--set", "a=/b", "stray"];

        RedisFlags.Extract(words).Others.ShouldBe(words);
    }

    private Config Load(params string[] command)
    {
        var entry = Dockerfile.Single(static line => line.StartsWith("ENTRYPOINT ", StringComparison.Ordinal));
        var folder = JsonSerializer.Serialize(_volume.PathOf("."));
        var words = JsonSerializer.Deserialize<string[]>(entry["ENTRYPOINT ".Length..])![1..]
            .Select(word => word.Replace("/data", folder, StringComparison.Ordinal));
        var (others, flags) = RedisFlags.Extract([.. words, .. command]);
        var parsed = Commands.Create(flags).Parse(others);
        parsed.Errors.ShouldBeEmpty();
        var file = parsed.GetValue<FileInfo?>("--config")?.ToString();
        var arguments = new NodeArguments(file, null, null, null, [], parsed.GetValue<string[]>("--set")!)
        {
            RedisFlags = flags,
            IsRedisServer = parsed.GetValue<bool>(RedisFlags.ServerOption),
        };
        var flat = HostConfiguration.Load(arguments, _volume.Variables, out var chosen);
        _warnings = chosen.Warnings;
        return ConfigurationFactory.ParseString(flat);
    }
}
