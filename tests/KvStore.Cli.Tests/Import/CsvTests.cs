using System.Text;

namespace KvStore.Cli.Tests.Import;

public sealed class CsvTests : IDisposable
{
    private const string Clean = "k:1,é\nk:2,\"a,\"\"b\"\"\nc\"\nk:3,\n";

    private static readonly string[] Expected =
        ["0 k:1 string -1 \u00c3\u00a9", "0 k:2 string -1 a,\"b\"\nc", "0 k:3 string -1 "];

    private readonly StoreServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData(Clean)]
    [InlineData("k:1;é\r\nk:2;\"a,\"\"b\"\"\nc\"\r\nk:3;")]
    [InlineData("k:1\té\rk:2\t\"a,\"\"b\"\"\nc\"\rk:3\t\"\"\r")]
    [InlineData("sep=|\nk:1|é\nk:2|\"a,\"\"b\"\"\nc\"\nk:3|\n")]
    [InlineData("\n,,\nk:1,é,,\n \nk:2,\"a,\"\"b\"\"\nc\",,\nk:3,,,\n\"\",\"\"\n")]
    [InlineData("Key,Value\n" + Clean)]
    [InlineData("Settings of May,\n,\nkey,value\n" + Clean)]
    [InlineData("value,key\né,k:1\n\"a,\"\"b\"\"\nc\",k:2\n,k:3\n")]
    [InlineData("id,Value,Key\n1,é,k:1\n2,\"a,\"\"b\"\"\nc\",k:2\n3,,k:3\n")]
    [InlineData("id,a,b\n1,k:1,é\n2,k:2,\"a,\"\"b\"\"\nc\"\n3,k:3,\n", "--columns=a,B")]
    [InlineData("1,k:1,é\n2,k:2,\"a,\"\"b\"\"\nc\"\n3,k:3,\n", "--columns=2,3")]
    [InlineData("Title\nname,email\n" + Clean, "--header")]
    [InlineData("A 5\" title, with, commas\n" + Clean, "--skip-lines=1")]
    [InlineData("k:1, é\nk:2, \"a,\"\"b\"\"\nc\"\nk:3, \n", "--trim")]
    public async Task Other_layouts_give_the_same_keys_as_the_clean_file(string text, params string[] options)
    {
        (await _server.ImportAsync(text, options)).ShouldBe(0, _server.Kv.Error);

        _server.Contents().ShouldBe(Expected);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public async Task Unicode_is_recognized_in_CSV_and_JSON_Lines(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] Encode(string text) => [.. encoding.Preamble, .. encoding.GetBytes(text)];

        await _server.ImportAsync(Encode("""{"key":"k:1","value":"é"}"""));
        await _server.ImportAsync(Encode(Clean));

        _server.Kv.Output.ShouldStartWith("2 keys imported, 1 skipped");
        _server.Contents().ShouldBe(Expected);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task UTF16_without_a_mark_is_refused_until_it_is_named(string name)
    {
        var bytes = Encoding.GetEncoding(name).GetBytes(Clean);

        (await _server.ImportAsync(bytes)).ShouldBe(1);
        _server.Kv.Error.ShouldContain("--encoding utf-16");

        (await _server.ImportAsync(bytes, "--encoding", name)).ShouldBe(0);
        _server.Contents().ShouldBe(Expected);
    }

    [Fact]
    public async Task Another_encoding_is_refused_until_it_is_named()
    {
        var bytes = Encoding.Latin1.GetBytes("key,value\r\n" + Clean);

        (await _server.ImportAsync(bytes)).ShouldBe(1);
        _server.Kv.Error.ShouldContain("line 2: not valid UTF-8");
        _server.Kv.Error.ShouldContain("--encoding windows-1252");

        (await _server.ImportAsync(bytes, "--encoding", "windows-1252")).ShouldBe(0);
        _server.Contents().ShouldBe(Expected);
    }

    [Theory]
    [InlineData("a;1,5\nb;2,5\n", "line 1: both ',' and ';'", "--delimiter")]
    [InlineData("Prices, 2024\na;1,5\nb;2,5\n", "line 1: both ',' and ';'", "--delimiter")]
    [InlineData("Report,\n\na:1,1\n", "line 1: 'Report' has no value", "--skip-lines 2")]
    [InlineData("product,stock\napple,1\n", "line 1: 'product' and 'stock'", "--header or --no-header")]
    [InlineData("a:1, 1\na:2, 2\n", "line 1: each value begins with a space", "--trim")]
    [InlineData("a:1,1\nkey,value\na:2,2\nkey,value\n", "line 2: a header below other rows", "--no-header")]
    [InlineData("a:1,\"x\ny\"\n\na:2,1,2\n", "line 4: expected 2 columns", "found 3")]
    [InlineData("sep=,\na:1,1\na:2\n", "line 3: expected 2 columns", "found 1")]
    [InlineData("a:1,1\na:2,5\" disk\na:3,3\" disk\n", "line 2: misplaced or unclosed quote", "double each quote")]
    [InlineData("a:1,1\na:2,\"cut\na:3,3\n", "line 2: misplaced or unclosed quote", "double each quote")]
    [InlineData("a:1\t\"x\"\na:2\t5\" disk\n", "line 2: misplaced or unclosed quote", "--no-quotes")]
    [InlineData("a:1,1\n,2\n", "line 2: ", "the key is empty")]
    [InlineData("a:1,1,x\n", "line 1: expected 2 columns", "--columns 1,2")]
    [InlineData("key,value,note\na,1,5,x\n", "line 2: expected 3 columns", "in quotes")]
    [InlineData("key,value,ttl\na,1,0\n", "line 2: the time to live '0'", "--columns 1,2 ignores")]
    [InlineData("", "standard input", "is empty")]
    public async Task An_ambiguous_or_damaged_file_is_refused_with_the_cause(string text, string place, string advice)
    {
        (await _server.ImportAsync(text)).ShouldBe(1);

        _server.Kv.Error.ShouldContain(place);
        _server.Kv.Error.ShouldContain(advice);
        _server.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Ort;Wert\na;1,5\nb;2,5\n", "--header")]
    [InlineData("Nr;Ort;Wert\r\n1;a;1,5\r\n2;b;2,5\r\n", "--columns=Ort,Wert")]
    [InlineData("Ort\tWert\na\t1,5\nb\t2,5\n", "--header")]
    public async Task A_first_row_without_a_comma_shows_that_the_commas_below_are_data(string text, string option)
    {
        (await _server.ImportAsync(text, option)).ShouldBe(0, _server.Kv.Error);

        _server.Contents().ShouldBe(["0 a string -1 1,5", "0 b string -1 2,5"]);
    }

    [Theory]
    [InlineData("", "line 1")]
    [InlineData("title\r\n", "line 2", "--skip-lines=1")]
    [InlineData("a:1,1\n", "line 2")]
    public async Task An_enormous_row_is_refused(string before, string place, params string[] options)
    {
        (await _server.ImportAsync($"{before}k,{new string('v', 17 << 20)}\n", options)).ShouldBe(1);

        _server.Kv.Error.ShouldContain($"{place}: the row exceeds 16 million characters");
    }

    [Theory]
    [InlineData("colour,red\ncity,Pune\n")]
    [InlineData("Column1,Column2\na:1,1\n")]
    [InlineData("user.id,address1\n7,Pune\n")]
    public async Task A_first_row_that_could_be_a_header_is_imported_with_a_note(string text)
    {
        (await _server.ImportAsync(text)).ShouldBe(0);

        _server.Kv.Error.ShouldContain("line 1 was taken for data");
        _server.Contents().Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("key;value\na;1,5\nb;2,5\n")]
    [InlineData("k1,x;y\nk2,z\n")]
    [InlineData("user:ann,Ann\nuser:bob,Bob\n")]
    public async Task A_file_with_one_plausible_reading_is_imported_without_a_note(string text)
    {
        (await _server.ImportAsync(text)).ShouldBe(0);

        _server.Kv.Error.ShouldBeEmpty();
        _server.Contents().Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("key, value\na:1, 1\na:2,\"2, b\"\n", "line 2", "a:1= 1|a:2=2, b")]
    [InlineData("a:1,1\na:2 ,2\na:3,3 \n", "2 rows, first in line 2", "a:1=1|a:2 =2|a:3=3 ")]
    [InlineData("a:1\t1\na:2\t \"2\"\n", "line 2", "a:1=1|a:2= \"2\"")]
    public async Task Spaces_around_some_cells_are_kept_with_one_warning(string text, string place, string keys)
    {
        var warning = $"kv: warning: spaces around a key or value are kept in {place}; "
            + "add --trim to remove them, or --no-trim if they are data";

        (await _server.ImportAsync(text, "--dry-run")).ShouldBe(0);
        _server.Kv.Error.TrimEnd().ShouldBe(warning);

        (await _server.ImportAsync(text)).ShouldBe(0);
        _server.Kv.Error.TrimEnd().ShouldBe(warning);
        Pairs().ShouldBe(keys);
    }

    [Fact]
    public async Task Quotes_around_tab_separated_cells_are_removed_with_a_warning()
    {
        (await _server.ImportAsync("a:1\t1\na:2\t\"x\"\n")).ShouldBe(0);

        _server.Kv.Error.ShouldContain("warning: quotes around a key or value are removed in line 2; add --no-quotes");
        Pairs().ShouldBe("a:1=1|a:2=x");
    }

    [Theory]
    [InlineData("key, value\na:1, 1\na:2,\" 2\"\n", "a:1=1|a:2= 2", "--trim")]
    [InlineData("key, value\na:1, 1\na:2,2\n", "a:1= 1|a:2=2", "--no-trim")]
    [InlineData("key , value\na:1,\" 1\"\n", "a:1= 1")]
    [InlineData("a:1\t5\" disk\na:2\t3\" disk\na:3\t8\"\n", "a:1=5\" disk|a:2=3\" disk|a:3=8\"")]
    [InlineData("a:1\t\"x\"\na:2\t5\" disk\na:3\t\"\"\n", "a:1=\"x\"|a:2=5\" disk|a:3=\"\"", "--no-quotes")]
    [InlineData("a:1,\"x\na:2,y\"\n", "a:1=\"x|a:2=y\"", "--no-quotes")]
    [InlineData("a:1\t\"5\"\" disk\"\na:2\t\"x\ty\"\n", "a:1=5\" disk|a:2=x\ty", "--quotes")]
    [InlineData("a:1,\"x\ty\"\na:2,\"z\tw\"\n", "a:1=x\ty|a:2=z\tw")]
    public async Task Spaces_and_quotes_with_one_reading_need_no_warning(
        string text, string keys, params string[] options)
    {
        (await _server.ImportAsync(text, options)).ShouldBe(0, _server.Kv.Error);

        _server.Kv.Error.ShouldBeEmpty();
        Pairs().ShouldBe(keys);
    }

    [Theory]
    [InlineData("ttl", 9000)]
    [InlineData("TTL (ms)", 9)]
    public async Task A_time_to_live_is_kept_and_other_columns_are_named_in_a_warning(string name, int seconds)
    {
        (await _server.ImportAsync($"key,value,{name},owner\na,1,9000,ann\nb,2,-1.0,\nc,3\n")).ShouldBe(0);

        _server.Kv.Error.ShouldContain("columns left out: 'owner';");
        "abc".Select(key => _server.Call("TTL", $"{key}").Integer).ShouldBe([seconds, -1, -1]);
    }

    [Fact]
    public async Task A_key_with_a_hash_tag_is_not_taken_for_JSON()
    {
        (await _server.ImportAsync("{user}:1,007\n")).ShouldBe(0);

        _server.Contents().ShouldBe(["0 {user}:1 string -1 007"]);
    }

    private string Pairs() => string.Join(
        '|', _server.Contents().Select(static line => line[2..].Replace(" string -1 ", "=", StringComparison.Ordinal)));
}
