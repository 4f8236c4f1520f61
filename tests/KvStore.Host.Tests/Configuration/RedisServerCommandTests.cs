using KvStore.Hocon;
using KvStore.Host.RedisConf;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The image's entry point takes the commands that Compose files give to Redis's image.</summary>
public sealed class RedisServerCommandTests : IDisposable
{
    private readonly ImageContainer _image = new();

    public void Dispose() => _image.Dispose();

    [Theory]
    [InlineData("redis-server", 6379)]
    [InlineData("/usr/local/bin/valkey-server --port 7001", 7001)]
    [InlineData("redis-server redis.conf", 7000)]
    [InlineData("redis-server FILE --port 7001", 7001)]
    [InlineData("FILE", 7000)]
    [InlineData("FILE --port 7001 --name n2", 7001)]
    public void A_command_may_name_the_server_and_a_file(string command, int port)
    {
        var file = _image.Volume.Write("redis.conf", "port 7000");

        var config = _image.Load([.. command.Split(' ').Select(w => w == "FILE" ? file : w)]);
        var gateway = NodeSettings.From(config).Gateway!;

        (gateway.Host, gateway.Port).ShouldBe(("0.0.0.0", port));
        _image.Warnings.ShouldContain(static w => w.StartsWith("protected mode is off", StringComparison.Ordinal));
    }

    [Fact]
    public void The_files_of_Redis_are_found_in_the_volume() => _image.Load("redis-server", "--appendonly", "yes")
        .GetString("kv.import.aof").ShouldBe(_image.Volume.PathOf("appendonlydir/appendonly.aof.manifest"));

    [Theory]
    [InlineData("redis-server --protected-mode yes")]
    [InlineData("redis-server --set kv.protected-mode=on")]
    [InlineData("--appendonly yes")]
    public void Protected_mode_stays_on_unless_the_node_stands_in_for_the_image_of_Redis(string command) =>
        Should.Throw<NodeSettingsException>(() => NodeSettings.From(_image.Load(command.Split(' '))))
            .Message.ShouldContain("without a password");

    [Fact]
    public void Outside_the_image_only_this_machine_is_admitted()
    {
        _image.Variables.Clear();

        NodeSettings.From(_image.Load("redis-server")).Gateway!.Host.ShouldBe("127.0.0.1");
    }

    [Fact]
    public void A_command_in_a_single_argument_is_refused_without_its_password() =>
        Should.Throw<HoconException>(() => _image.Load("redis-server --requirepass a/s3cret"))
            .Message.ShouldNotContain("s3cret");

    [Fact]
    public void The_value_of_an_option_is_not_taken_for_a_file()
    {
        string[] words = ["node", "--name", "redis-server", "--config", "/a.conf", "--set", "a=/b", "stray"];

        RedisFlags.Extract(words).Others.ShouldBe(words);
    }
}
