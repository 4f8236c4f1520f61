using KvStore.Cli.Errors;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class SourceUrlTests
{
    [Theory]
    [InlineData("redis://cache", null, "default::cache:6379/")]
    [InlineData("REDIS://cache.test:7000/", "", "default::cache.test:7000/")]
    [InlineData("valkey://cache/1", null, "default::cache:6379/1")]
    [InlineData("redis://[::1]:7000/3", null, "default::[::1]:7000/3")]
    [InlineData("redis://:secret@cache", "other", "default:secret:cache:6379/")]
    [InlineData("redis://secret@cache", null, "default:secret:cache:6379/")]
    [InlineData("redis://ann@cache", "secret", "ann:secret:cache:6379/")]
    [InlineData("redis://ann:a@b/c:d?#%25@cache/0", null, "ann:a@b/c:d?#%:cache:6379/0")]
    public void A_URL_gives_the_login_the_server_and_the_database(string text, string? variable, string expected)
    {
        var (endpoint, database) = SourceUrl.Parse(text, variable);

        $"{endpoint.Access.User}:{endpoint.Access.Password}:{endpoint}/{database}".ShouldBe(expected);
        endpoint.Access.Tls.ShouldBeFalse();
    }

    [Fact]
    public void The_options_of_TLS_are_in_the_query()
    {
        var access = SourceUrl.Parse("rediss://cache/1?cacert=/my%20ca.pem&cert=c.pem&key=k.pem", null).Endpoint.Access;

        (access.Tls, access.Authorities, access.Certificate, access.Key, access.IsInsecure)
            .ShouldBe((true, "/my ca.pem", "c.pem", "k.pem", false));
        SourceUrl.Parse("rediss://cache?insecure", null).Endpoint.Access.IsInsecure.ShouldBeTrue();
    }

    [Theory]
    [InlineData("redis://ann:secret")]
    [InlineData("redis://:secret@")]
    [InlineData("redis://:secret@cache:0")]
    [InlineData("redis://:secret@cache:65536")]
    [InlineData("redis://:secret@cache/one")]
    [InlineData("redis://:secret@cache?cacert=ca.pem")]
    [InlineData("rediss://cache?password=secret")]
    public void A_malformed_URL_is_refused_without_being_quoted(string text) =>
        Should.Throw<UsageException>(() => SourceUrl.Parse(text, null)).Message.ShouldNotContain("secret");

    [Theory]
    [InlineData("import", "reddis://:secret@127.0.0.1")]
    [InlineData("import", "6100", "redis://:secret@127.0.0.1")]
    [InlineData("import", "redis:/:secret@127.0.0.1")]
    [InlineData("import", "dump.rdb", "ann:secret@127.0.0.1")]
    [InlineData("import", "redis://127.0.0.1", "secret")]
    [InlineData("import", "--from=redis://:secret@127.0.0.1")]
    [InlineData("cluster", "show", "--at", "redis://:secret@127.0.0.1")]
    [InlineData("cluster", "show", "--at=127.0.0.1:6100,password=secret")]
    [InlineData("cluster", "show", "127.0.0.1:6100,password=secret")]
    [InlineData("127.0.0.1,password=secret", "PING")]
    [InlineData("--password=secret", "PING")]
    public async Task A_mistyped_command_does_not_print_the_password(params string[] words)
    {
        var kv = new KvRun();

        (await kv.RunAsync(words)).ShouldNotBe(ExitCode.Ok);

        kv.Error.ShouldNotContain("secret");
    }
}
