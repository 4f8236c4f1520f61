using KvStore.Commands.Tests;

namespace KvStore.Cli.Tests.Import;

/// <summary>An import understands expiry times and types, or refuses the file and names the column.</summary>
public sealed class ColumnMeaningTests : IDisposable
{
    private const long DeadlineMs = 1_900_000_000_000;
    private const long UntilDeadline = (DeadlineMs - TestStore.StartMs) / 1000;

    private readonly StoreServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("id,v,ttl_hours", "1", 3600, "--columns=id,v,ttl_hours")]
    [InlineData("id,v,lifetimeDays", "2", 172_800, "--columns=1,2,3", "--header")]
    [InlineData("id,v,timeout_ms", "5000", 5, "--columns=id,v,timeout_ms")]
    [InlineData("id,v,cache_ttl", "60", 60, "--columns=id,v,cache_ttl")]
    [InlineData("b,2,5", "60", 60, "--columns=1,2,3")]
    [InlineData("b,2,5", "60", 3600, "--columns=1,2,3", "--ttl-unit=minutes")]
    [InlineData("key,value,TTL (min)", "2", 120)]
    [InlineData("key,value,TTLSECONDS", "2", 2)]
    [InlineData("key,value,pttl", "2000000000", 2_000_000)]
    [InlineData("key,value,Time to live (h)", "2", 7200)]
    [InlineData("key,value,expires_in", "60", 60)]
    [InlineData("key,value,ttl", "3153600000", 3_153_600_000)]
    [InlineData("key,value,ttl", "1900000000", 1_900_000_000, "--ttl-unit=seconds")]
    [InlineData("key,value,ttl", "1900000000", UntilDeadline, "--ttl-unit=unix")]
    [InlineData("key,value,expires_at", "1900000000", UntilDeadline)]
    [InlineData("key,value,expiresAt", "1900000000000", UntilDeadline)]
    [InlineData("key,value,expiry", "1900000000", UntilDeadline)]
    [InlineData("key,value,expires_at", "2030-03-17T17:46:40Z", UntilDeadline)]
    [InlineData("key,value,expires_at", "2030-03-17 19:46:40+02", UntilDeadline)]
    [InlineData("key,value,expires_at,ttl", "1900000000,60", 60)]
    [InlineData("key,value,card_expiry", "1900000000", -1)]
    [InlineData("key,value,expired", "1", -1)]
    public async Task A_time_has_the_meaning_of_its_column(
        string header, string cell, long seconds, params string[] options)
    {
        (await _server.ImportAsync($"{header}\na,1,{cell}\n", options)).ShouldBe(0, _server.Kv.Error);

        _server.Call("TTL", "a").Integer.ShouldBe(seconds);
    }

    [Theory]
    [InlineData("d")]
    [InlineData("expires")]
    public async Task A_chosen_column_without_a_unit_has_seconds_and_a_warning(string name)
    {
        (await _server.ImportAsync($"id,v,{name}\na,1,60\n", $"--columns=id,v,{name}")).ShouldBe(0);

        _server.Call("TTL", "a").Integer.ShouldBe(60);
        _server.Kv.Error.ShouldContain($"column '{name}' names no unit");
    }

    [Theory]
    [InlineData("ttl", "1900000000", "looks like a Unix time")]
    [InlineData("ttl", "1900000000000", "looks like a Unix time")]
    [InlineData("ttl_ms", "1900000000000", "looks like a Unix time")]
    [InlineData("ttl_hours", "1900000000", "looks like a Unix time")]
    [InlineData("ttl_days", "999999", "1,000 years")]
    [InlineData("ttl_months", "1", "unknown unit")]
    [InlineData("ttl_m", "1", "unknown unit")]
    [InlineData("ttl_stunden", "1", "unknown unit")]
    [InlineData("expiry", "30", "no unit")]
    [InlineData("expires_at", "3600", "no plausible Unix time")]
    [InlineData("expires_at_ms", "1900000000", "no plausible Unix time")]
    [InlineData("expires_at", "1900000000000000", "1,000 years")]
    [InlineData("expires_at", "2030-03-17 17:46:40", "with its zone")]
    [InlineData("type", "hash", "--as-strings")]
    [InlineData("Key Type", "ZSET", "--as-strings")]
    public async Task A_doubtful_cell_is_refused_with_its_column_before_any_key_is_written(
        string name, string cell, string cause)
    {
        string[][] choices = [[], [name.EndsWith("ype", StringComparison.Ordinal) ? "--columns=1,2" : "--header"]];
        foreach (var options in choices)
        {
            (await _server.ImportAsync($"key,value,{name}\na,1,\nb,2,{cell}\n", options)).ShouldBe(1);

            _server.Kv.Error.ShouldContain("line 3: ");
            _server.Kv.Error.ShouldContain($"column '{name}'");
            _server.Kv.Error.ShouldContain(cause);
            _server.Contents().ShouldBeEmpty();
        }
    }

    [Theory]
    [InlineData("string")]
    [InlineData("admin")]
    [InlineData("list", "--as-strings")]
    public async Task Other_types_are_imported_as_strings(string type, params string[] options)
    {
        (await _server.ImportAsync($"key,type,value\na,{type},1\n", options)).ShouldBe(0, _server.Kv.Error);

        _server.Contents().ShouldBe(["0 a string -1 1"]);
    }

    [Theory]
    [InlineData("--ttl-unit=months", "key,value,ttl\na,1,1\n")]
    [InlineData("--ttl-unit=hours", "key,value,life\na,1,1\n")]
    public async Task A_unit_that_cannot_apply_is_a_usage_error(string option, string text) =>
        (await _server.ImportAsync(text, option)).ShouldBe(3);

    [Theory]
    [InlineData("""{"key":"a","value":"1","expiresAt":1900000000}""", "\"expiresAt\"")]
    [InlineData("""{"key":"a","value":"1","expiresAt":3600}""", "\"expiresAt\"")]
    [InlineData("""{"key":"a","value":"1","expiresAt":0}""", "\"expiresAt\"")]
    [InlineData("""{"key":"a","value":"1","expiresAt":1900000000000000}""", "\"expiresAt\"")]
    [InlineData("""{"key":"a","value":"1","expiresAt":1900000000000000000}""", "\"expiresAt\"")]
    [InlineData("""{"key":"a","type":"hash","value":[["f","1",1900000000]]}""", "deadline of a field")]
    [InlineData("""{"key":"a","value":"1","ttl_hours":1}""", "\"ttl_hours\"")]
    [InlineData("""{"key":"a","type":"sortedset","value":"1"}""", "\"type\"")]
    [InlineData("""{"key":"a","type":"hash","value":"f=1"}""", "must be an object")]
    public async Task A_doubtful_property_of_JSON_Lines_is_refused(string line, string named)
    {
        (await _server.ImportAsync(line)).ShouldBe(1);

        _server.Kv.Error.ShouldContain(named);
        _server.Contents().ShouldBeEmpty();
    }

    [Fact]
    public async Task An_export_keeps_a_deadline_that_looks_like_another_unit()
    {
        _server.Call("SET", "a", "1", "PXAT", $"{DeadlineMs * 1000}");
        (await _server.RunAsync("export")).ShouldBe(0);
        _server.Call("DEL", "a");

        (await _server.ImportAsync(_server.Kv.Output)).ShouldBe(0, _server.Kv.Error);

        _server.Call("PEXPIRETIME", "a").Integer.ShouldBe(DeadlineMs * 1000);
    }
}
