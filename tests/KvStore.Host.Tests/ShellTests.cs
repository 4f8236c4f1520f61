using KvStore.Host.Local;

namespace KvStore.Host.Tests;

public sealed class ShellTests
{
    private static readonly Shell Posix = new(isWindows: false);
    private static readonly Shell Windows = new(isWindows: true);

    [Fact]
    public void A_POSIX_shell_gets_single_quotes_where_they_are_needed() =>
        Posix.Line(["/my bin/kv", "--set", "a=\"it's\"", ""]).ShouldBe("""'/my bin/kv' --set 'a="it'\''s"' ''""");

    [Theory]
    [InlineData(@"C:\bin\kv.exe", "127.0.0.1:4053", @"C:\bin\kv.exe 127.0.0.1:4053")]
    [InlineData(@"C:\Ann's tools\kv.exe", "PING", @"& 'C:\Ann''s tools\kv.exe' PING")]
    [InlineData("kv", @"C:\my data\", @"kv --% ""C:\my data\\""")]
    [InlineData("kv", @"a=""C:\\x\\""", @"kv --% ""a=\""C:\\x\\\\\""""")]
    [InlineData("kv", "", @"kv --% """"")]
    public void PowerShell_gets_the_quoting_of_Windows(string program, string argument, string line) =>
        Windows.Line([program, argument]).ShouldBe(line);

    [Fact]
    public void The_hints_for_Windows_need_only_kv() =>
        Windows.Hints(6100, 6102, @"C:\kv.exe").ShouldBe(
            [@"C:\kv.exe 6100 SET name john", @"C:\kv.exe 6102 GET name", @"C:\kv.exe cluster show --at 6100"]);
}
