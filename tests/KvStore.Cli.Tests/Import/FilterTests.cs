namespace KvStore.Cli.Tests.Import;

public sealed class FilterTests : IDisposable
{
    private readonly StoreServer _source = new();
    private readonly StoreServer _target = new();

    public FilterTests()
    {
        _source.Call("BF.INSERT", "k", "CAPACITY", "1", "ITEMS", "a", "b");
        _source.Call("PEXPIREAT", "k", "99999999999999");
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task A_filter_survives_export_and_import()
    {
        (await _source.RunAsync("export", "-")).ShouldBe(0);
        (await _target.ImportAsync(_source.Kv.Output)).ShouldBe(0);
        ShouldBeCopied();
    }

    [Fact]
    public async Task A_filter_comes_from_another_server()
    {
        _target.AllowAnotherConnection();
        _source.Intercept = static words => words[0] == "KVCLUSTER" ? "-ERR unknown command\r\n" : null;
        (await _target.RunAsync("import", $"redis://127.0.0.1:{_source.Port}/0")).ShouldBe(0);
        ShouldBeCopied();
    }

    [Fact]
    public async Task A_sparse_filter_in_an_RDB_file_stays_compressed_on_its_way()
    {
        _source.Call("CF.RESERVE", "sparse", "2000000");
        _source.Call("CF.ADD", "sparse", "a");
        var file = Path.Combine(Directory.CreateTempSubdirectory().FullName, "dump.rdb");

        await _source.RunAsync("export", file, "--format", "rdb", "--with-modules", "--match", "sparse");
        var code = await _target.RunAsync("import", file);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);

        code.ShouldBe(0, _target.Kv.Error);
        _target.Call("CF.MEXISTS", "sparse", "a", "b").Items.Select(static item => item.Integer).ShouldBe([1, 0]);
    }

    [Fact]
    public async Task A_line_whose_value_is_no_filter_is_refused()
    {
        (await _target.ImportAsync("""{"key":"k","type":"MBbloom--","value":"a"}""")).ShouldNotBe(0);
        _target.Kv.Error.ShouldContain("the value that kv export wrote");
    }

    private void ShouldBeCopied()
    {
        _target.Call("BF.MEXISTS", "k", "a", "b", "c").Items.Select(static item => item.Integer).ShouldBe([1, 1, 0]);
        _target.Call("PEXPIRETIME", "k").Integer.ShouldBe(99999999999999);
    }
}
