using System.Text;

namespace KvStore.Node.Tests;

public sealed class UserFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    private Config Config => NodeFixture.Configuration($"kv.clients.password-file = \"\"\"{_path}\"\"\"");

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void A_byte_order_mark_names_the_encoding_and_any_line_end_counts(string encoding)
    {
        File.WriteAllText(_path, "é\r\nb\rc\nd", Encoding.GetEncoding(encoding));
        new UsersFile(_path).Read().ShouldBe(["é", "b", "c", "d"]);
    }

    [Theory]
    [InlineData("a\r\nb\rcaf\u00e9 c\n", "line 3 is not valid UTF-8; save the file as UTF-8")]
    [InlineData("\u00ef\u00bb\u00bfa\ncaf\u00c3", "line 2 is not valid UTF-8; save the file as UTF-8")]
    [InlineData("\u00ff\u00fea\0\n\0\0\u00d8b\0", "line 2 is not valid UTF-16; save the file as UTF-8")]
    [InlineData("a\0b\0", "it contains NUL bytes, as UTF-16 without a byte order mark does; save it as UTF-8")]
    public void Another_encoding_is_refused_with_the_cause(string bytes, string message)
    {
        File.WriteAllBytes(_path, Encoding.Latin1.GetBytes(bytes));
        Should.Throw<IOException>(() => new UsersFile(_path).Read()).Message.ShouldBe(message);
    }

    [Theory]
    [InlineData("caf\u00c3\u00a9\n", "caf\u00e9")]
    [InlineData("a\0\u00ef\u00bf\u00bdb\r\n", "a\0\uFFFDb")]
    [InlineData("\u00ff\u00fep\0w\0\n\0", "pw")]
    public void A_password_file_may_have_any_characters(string bytes, string password)
    {
        File.WriteAllBytes(_path, Encoding.Latin1.GetBytes(bytes));
        ClientAccess.ReadPassword(Config).ShouldBe(password);
        Should.NotThrow(() => ClientAccess.ReadUsers(Config));
    }

    [Theory]
    [InlineData("pw", "pw")]
    [InlineData("pw\r", "pw")]
    [InlineData("pw\r\n  \r\n\r\n", "pw")]
    [InlineData(" p w \n", " p w ")]
    [InlineData("p\nw\n", "p\nw")]
    public void A_password_ends_with_its_last_line_that_is_not_blank(string text, string password)
    {
        File.WriteAllText(_path, text);
        ClientAccess.ReadPassword(Config).ShouldBe(password);
    }
}
