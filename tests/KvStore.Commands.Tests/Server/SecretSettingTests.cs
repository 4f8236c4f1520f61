namespace KvStore.Commands.Tests.Server;

public sealed class SecretSettingTests : IDisposable
{
    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("masterauth")]
    [InlineData("primaryauth")]
    [InlineData("PRIMARYUSER")]
    [InlineData("tls-key-file-pass")]
    [InlineData("search-oss-global-password")]
    [InlineData("primeryauth")]
    [InlineData("requirepw")]
    [InlineData("search-api-key")]
    [InlineData("user")]
    public void The_slow_log_hides_its_value(string name)
    {
        _store.Send("CONFIG SET slowlog-log-slower-than 0\n");

        _store.Send($"CONFIG SET hz 17 {name} hunter2\n");

        var log = _store.Send("SLOWLOG GET\n");
        log.ShouldContain(name);
        log.ShouldNotContain("hunter2");
    }

    [Theory]
    [InlineData("hz")]
    [InlineData("slave-priority")]
    [InlineData("SLOWLOG-MAX-LEN")]
    public void The_slow_log_shows_the_value_of_a_known_setting(string name)
    {
        _store.Send("CONFIG SET slowlog-log-slower-than 0\n");

        _store.Send($"CONFIG SET {name} 100\n");

        _store.Send("SLOWLOG GET\n").ShouldNotContain("redacted");
    }
}
