using System.Collections;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;

namespace KvStore.Host.Tests.Configuration;

public sealed class PasswordMaskTests
{
    [Theory]
    [InlineData("x is 'redis://ann:p@ss/w@db1:1'; it", "x is 'redis://***@db1:1'; it")]
    [InlineData("no file /data/https:/token@db1", "no file /data/https:/***@db1")]
    [InlineData("'akka.tcp://kvstore@ann:p@db1:1' is", "'akka.tcp://kvstore@ann:***@db1:1' is")]
    [InlineData("found 'db1:1,password=p'", "found 'db1:1,password=***'")]
    public void A_password_is_hidden_and_the_rest_is_kept(string message, string shown) =>
        Messages.WithoutPasswords(message).ShouldBe(shown);

    [Theory]
    [InlineData("[akka.tcp://kvstore@n1:4053,akka.ssl.tcp://kvstore@n2:4053]")]
    [InlineData("--set kv.clients.password=…:1:22: expected a value")]
    [InlineData(@"C:\Users\ann@shop\node.conf:1:1: s3://bucket/ann@shop redis://db1:6379/0")]
    public void Other_addresses_and_paths_are_kept(string message) =>
        Messages.WithoutPasswords(message).ShouldBe(message);

    [Theory]
    [InlineData("redis://ann:hunter2@127.0.0.1:1")]
    [InlineData("s3://ann:hunter2@bucket/prefix")]
    [InlineData("ann:hunter2@127.0.0.1:1")]
    public void No_setting_shows_the_password_of_an_address(string address)
    {
        var none = new NodeArguments(null, null, null, null, [], []);
        var texts = SettingsReport.Lines(none, new Hashtable())
            .Select(static line => line.Split(' '))
            .Where(static words => words[2] is "\"\"" or "[]" or "\"127.0.0.1\"");
        foreach (var words in texts)
        {
            var value = words[2] == "[]" ? $"[\"{address}\"]" : address;
            Check(none with { Set = [$"{words[0]}={value}"] }).ShouldNotContain("hunter2", customMessage: words[0]);
        }
    }

    private static string Check(NodeArguments arguments)
    {
        try
        {
            return string.Join('\n', SettingsReport.Lines(arguments, new Hashtable()));
        }
        catch (Exception error) when (ExitReason.Explain(error, arguments) is { } refusal)
        {
            return Messages.WithoutPasswords(refusal.Text);
        }
    }
}
