using KvStore.Cli.Arguments;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class DefaultsCheckTests : IDisposable
{
    private readonly StoreServer _source = new();
    private readonly StoreServer _target = new();

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task Other_defaults_of_a_loaded_module_are_refused_with_the_command_that_adopts_them()
    {
        _source.Call("CONFIG", "SET", "ts-compaction-policy", "avg:3600s:0", "cf-initial-size", "8");
        _target.Call("CONFIG", "SET", "ts-retention-policy", "5");

        (await Should.ThrowAsync<FailedException>(() => CheckAsync(version: 80_800, showsSettings: true)))
            .Message.ShouldEndWith("CONFIG SET ts-retention-policy \"0\" ts-compaction-policy \"avg:1h:0d\"");

        _target.Call("CONFIG", "SET", "ts-retention-policy", "0", "ts-compaction-policy", "avg:1h:0d");
        (await CheckAsync(version: 80_800, showsSettings: true)).ShouldBeNull();
    }

    [Fact]
    public async Task A_module_before_Redis_8_is_judged_by_its_arguments() =>
        (await Should.ThrowAsync<FailedException>(
            () => CheckAsync(version: 11_202, showsSettings: false, "DUPLICATE_POLICY", "LAST")))
            .Message.ShouldEndWith("CONFIG SET ts-duplicate-policy \"last\"");

    [Fact]
    public async Task A_source_that_hides_its_settings_gets_a_warning() =>
        (await CheckAsync(version: 80_800, showsSettings: false)).ShouldStartWith("the source refuses CONFIG GET");

    private async Task<string?> CheckAsync(int version, bool showsSettings, params string[] arguments)
    {
        var hello = $"%1\r\n+modules\r\n*1\r\n%3\r\n+name\r\n+timeseries\r\n+ver\r\n:{version}\r\n"
            + $"+args\r\n*{arguments.Length}\r\n{string.Concat(arguments.Select(static word => $"+{word}\r\n"))}";
        _source.Intercept = words => words[0] switch
        {
            "HELLO" => hello,
            "CONFIG" when !showsSettings => "-NOPERM no\r\n",
            _ => null,
        };
        var (from, to) = (LineFor(_source), LineFor(_target));
        using var source = await SourceNode.OpenAsync(from.Endpoint!, from.Timeout);
        using var target = await NodeConnection.OpenAsync(to);
        return await DefaultsCheck.RunAsync(source, SourceNode.OfTarget(target, to));
    }

    private static CommandLine LineFor(StoreServer server) =>
        CommandLine.Parse(["import", "-", "--at", $"127.0.0.1:{server.Port}"]);
}
