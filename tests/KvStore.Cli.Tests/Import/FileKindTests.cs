using System.Text;

namespace KvStore.Cli.Tests.Import;

public sealed class FileKindTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-kind-").FullName;
    private readonly StoreServer _server = new();

    public void Dispose()
    {
        _server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("dump.rdb.xz", "\u00FD7zXZ\0\0", "xzcat FILE | kv import -")]
    [InlineData("dump.rdb", "(\u00B5/\u00FD$", "compressed with zstd")]
    [InlineData("a.csv", "BZh91AY&SY,", "compressed with bzip2")]
    [InlineData("a.db", "SQLite format 3\0", "an SQLite database")]
    [InlineData("a.gpg", "\u0085\u0002\u000C\u0003,\u00F0", "binary data")]
    [InlineData("a", "<?xml version=\"1.0\"?><a>1,2</a>", "is XML")]
    [InlineData("a", "INSERT INTO t VALUES ('a','b');\n", "is SQL")]
    [InlineData("a", "[\"a\",\"b\"]\n", "a JSON array")]
    [InlineData("a", "OK\n1700000000.123456 [0 127.0.0.1:5] \"SET\" \"a\" \"1\"\n", "output of MONITOR")]
    [InlineData("a", "127.0.0.1:6379> SET tags a,b\n", "a transcript")]
    [InlineData("a", "redis-cli SET tags a,b\n", "a shell script")]
    [InlineData("a.env", "HOSTS=a,b\n", "a configuration file")]
    [InlineData("a", "Dear Ann,\nyes, no, or maybe.\n", "in no other format that kv knows")]
    [InlineData("a", "port 6379\nbind ::1\n", "neither columns nor known commands")]
    public async Task Another_kind_of_file_is_named(string name, string content, string kind)
    {
        (await ImportAsync(name, content)).ShouldBe(1);

        _server.Kv.Error.ShouldContain(kind);
        _server.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("a", "set menu,12.50\nget started,/start\n", false)]
    [InlineData("a", "type\tplain text\necho\ton\n", false)]
    [InlineData("a", "SET a b,1\nuser:1,2\n", true)]
    [InlineData("a", "<b>Yes</b>,<b>Oui</b>\nk:2,1\n", false)]
    [InlineData("a.conf", "limit:1,10\nlimit:2,20\n", false)]
    [InlineData("a", "REDIS:1,a\0b\n<b>,bold\n", false)]
    [InlineData("a", "Copy link,Copier le lien (2)\nSet as default,1\n", true)]
    [InlineData("a", "GET /index,200\nGET /about,404\n", true)]
    [InlineData("a.csv", "SET key value,writes\nDEL key,deletes\n", true)]
    [InlineData("a", "s:1,\"\nSET a 1\nSET b 2\nSET c 3\nSET d 4\n\"\ns:2,x\n", true)]
    public async Task CSV_whose_keys_begin_like_commands_is_still_CSV(string name, string content, bool warns)
    {
        (await ImportAsync(name, content)).ShouldBe(0, _server.Kv.Error);

        _server.Kv.Output.ShouldStartWith("2 keys imported");
        _server.Kv.Error.Contains("--format commands", StringComparison.Ordinal).ShouldBe(warns);
    }

    [Fact]
    public async Task An_export_to_a_file_named_like_CSV_warns_of_its_format()
    {
        (await _server.RunAsync("export", Path.Combine(_folder, "out.CSV"))).ShouldBe(0);

        _server.Kv.Error.ShouldContain("writing JSON Lines");
    }

    private async Task<int> ImportAsync(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        await File.WriteAllTextAsync(path, content, Encoding.Latin1);
        return await _server.RunAsync("import", path);
    }
}
