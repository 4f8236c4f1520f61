using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Tests.Import;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Tests;

public sealed class PasswordTests : IDisposable
{
    private const string Secret = "hunter2";

    private static readonly string[] Options =
    [
        "-h", "-p", "-u", "-n", "-a", "--at", "--db", "--timeout", "--consistency", "--user", "--password-file",
        "--cacert", "--cert", "--key", "--pass", "--unknown",
    ];

    private readonly StoreServer _server = new();

    public PasswordTests()
    {
        // Every verb ends at its first request, with an error that quotes it as a server's errors do.
        _server.Intercept = static words => words[0] == "HELLO"
            ? "-WRONGPASS invalid username-password pair\r\n"
            : $"-ERR unknown command {string.Join(' ', words.Select(static word => $"'{word}'"))}\r\n";
        _server.AllowAnotherConnection();
    }

    private string Address => $"127.0.0.1:{_server.Port}";

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("redis://:hunter2@HOST")]
    [InlineData("redis://hunter2@HOST")]
    [InlineData("valkey://ann:a@b/hunter2//c d@HOST/0")]
    [InlineData("redis://a/hunter2@HOST")]
    [InlineData("redis://ann:hunter2@HOST/x")]
    [InlineData("redis://ann:hunter2")]
    [InlineData("redis:/:hunter2@HOST")]
    [InlineData("reddis://ann:hunter2@HOST")]
    [InlineData("https://hunter2@HOST")]
    [InlineData("s3://ann:hunter2@HOST/prefix")]
    [InlineData("ann:hunter2@HOST")]
    [InlineData("redis://HOST?password=hunter2")]
    [InlineData("HOST,password=hunter2,ssl=false")]
    public async Task No_verb_or_option_prints_the_password_of_an_address(string form)
    {
        var word = form.Replace("HOST", Address, StringComparison.Ordinal);

        foreach (var words in EveryVerb.WithWordAnywhere(word))
            await ShouldKeepSecretAsync([.. words, "--at", Address]);
        foreach (var option in Options)
        {
            var namesServer = option is "-u" or "--at";
            string[] port = namesServer ? [] : ["-p", $"{_server.Port}"];
            await ShouldKeepSecretAsync([option, word, .. port, "PING"]);
            await ShouldKeepSecretAsync(["doctor", option, word, .. port]);
            await ShouldKeepSecretAsync(["doctor", $"{option}={word}", .. port]);
        }
        await ShouldKeepSecretAsync([word, "PING"]);
        await ShouldKeepSecretAsync([Address, word]);
        await ShouldKeepSecretAsync(["--json", Address, "PING", word]);
    }

    [Theory]
    [InlineData("-ahunter2 HOST PING")]
    [InlineData("--pass=hunter2 HOST PING")]
    [InlineData("--password-file hunter2 HOST PING")]
    [InlineData("HOST -a hunter2 PING")]
    [InlineData("HOST PING --password hunter2")]
    [InlineData("--user hunter2 redis://:other@HOST PING")]
    [InlineData(":hunter2 PING")]
    public Task A_misplaced_password_is_not_printed(string words) =>
        ShouldKeepSecretAsync(words.Replace("HOST", Address, StringComparison.Ordinal).Split(' '));

    [Theory]
    [InlineData("backup backups/10:00@n1")]
    [InlineData("backup ann@n1")]
    [InlineData(@"backup C:\Users\ann@shop\backup")]
    [InlineData("backup s3://bucket/10:00@n1")]
    [InlineData("cluster join akka.tcp://kvstore@10.0.0.5:4053")]
    [InlineData("cluster join kvstore@10.0.0.5:4053")]
    [InlineData("export --match user:ann@*")]
    [InlineData("watch redis://")]
    public void Paths_keys_and_cluster_addresses_are_not_taken_for_logins(string words) =>
        Should.NotThrow(() => CommandLine.Parse(words.Split(' ')));

    [Fact]
    public async Task An_error_about_a_large_value_is_printed_unchanged()
    {
        var value = string.Concat(Enumerable.Repeat("a:b@", 5000));

        (await _server.Kv.RunAsync(Address, "SET", "a", value)).ShouldBe(ExitCode.ErrorReply);

        _server.Kv.Error.ShouldContain(value);
    }

    [Fact]
    public void A_URL_is_not_taken_for_the_folder_of_a_backup() =>
        Should.Throw<UsageException>(() => CommandLine.Parse(["backup", "redis://db1"]))
            .Message.ShouldContain("-u URL");

    [Theory]
    [InlineData("word@", "default", "word")]
    [InlineData("word@", "ann", "word")]
    [InlineData("word@", "word", "word")]
    [InlineData("", "ann", "variable")]
    public void A_lone_word_in_a_URL_is_the_password_even_beside_the_variable(string login, string user, string used)
    {
        var line = new TargetOptions { Url = $"redis://{login}{Address}" }
            .ApplyTo(new CommandLine { Access = new AccessOptions { User = user, Password = "variable" } });

        (line.Access.User, line.Access.Password).ShouldBe((user, used));
    }

    private async Task ShouldKeepSecretAsync(string[] words)
    {
        var kv = new KvRun();

        var exitCode = await kv.RunAsync(words);

        (kv.Output + kv.Error).ShouldNotContain(Secret, customMessage: string.Join(' ', words));
        exitCode.ShouldNotBe(ExitCode.Ok, string.Join(' ', words));
    }
}
