using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed partial class ExactNumberTests(ProtectedNode node)
{
    private readonly KvClient _kv = node.Client;
    private readonly string _key = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task Decimals_and_wide_integers_return_unchanged()
    {
        var random = new Random(1);
        decimal[] decimals =
        [
            99999999999999.99m, 1.000000000000000001m, 100m / 3, decimal.MaxValue, decimal.MinValue, 1e-28m, 1e20m, 0m,
            .. Enumerable.Range(0, 2000).Select(i => new decimal(
                random.Next(), random.Next() >> (i % 32), i % 3 == 0 ? random.Next() : 0, i % 2 == 0, (byte)(i % 29))),
        ];
        Int128[] integers = [Int128.MinValue, Int128.MaxValue, Int128.One << 64, (Int128)1e20m, (Int128)(-15e20m), 7];
        var value = new Numbers(decimals, integers, UInt128.MaxValue);

        await _kv.JsonSetValueAsync(_key, "$", value);
        ShouldBeIntact(await _kv.JsonGetValueAsync<Numbers>(_key));
        await _kv.JsonMergeValueAsync(_key, "$", value, Generated.Default.Numbers);
        ShouldBeIntact(await _kv.JsonGetValueAsync(_key, Generated.Default.Numbers, "."));
        (await _kv.JsonGetValuesAsync<UInt128>([_key], ".Wide")).ShouldBe([UInt128.MaxValue]);

        void ShouldBeIntact(Numbers? read)
        {
            read.ShouldNotBeNull().Decimals.ShouldBe(decimals);
            read.Integers.ShouldBe(integers);
            read.Wide.ShouldBe(UInt128.MaxValue);
        }
    }

    [Theory]
    [InlineData("1.00000000000000000000000000000000000001")]
    [InlineData("1.00000000000000000001e5")]
    [InlineData("1.0000000000000000000001E20")]
    [InlineData("1e400")]
    [InlineData("\"1.000000000000000001\"")]
    [InlineData("\"1.000000000000000001E-0\"")]
    [InlineData("\"1.000000000000000001E-0E-0\"")]
    [InlineData("\"1.5E-0\"")]
    [InlineData("\"01.000000000000000001E-0\"")]
    [InlineData("\" 1.000000000000000001E-0\"")]
    [InlineData("\"SIZE-0\"")]
    [InlineData("\"E-0\"")]
    [InlineData("{\"1.000000000000000001E-0\":1}")]
    public async Task Untyped_numbers_and_strings_that_resemble_them_return_unchanged(string json)
    {
        await _kv.JsonSetValueAsync(_key, "$", JsonNode.Parse(json));

        (await _kv.JsonGetValueAsync<JsonElement>(_key)).GetRawText().ShouldBe(json);
    }

    [Theory]
    [InlineData("19.99", "19.99")]
    [InlineData("19.9000000000000000000000", "19.9")]
    [InlineData("18446744073709551615", "18446744073709551615")]
    [InlineData("100000000000000000000", "1e20")]
    [InlineData("99999999999999.99", "99999999999999.99")]
    public async Task A_decimal_is_stored_as_a_number(string number, string stored)
    {
        await _kv.JsonSetValueAsync(_key, "$", decimal.Parse(number, CultureInfo.InvariantCulture));

        $"{await _kv.JsonGetAsync(_key)}".ShouldBe(stored);
    }

    [Fact]
    public async Task An_exact_number_is_a_number_for_filters_arithmetic_and_readers_of_the_text()
    {
        await _kv.JsonSetValueAsync(_key, "$", new[] { 100m / 3, 20, 5 });

        (await _kv.JsonGetMatchesAsync<decimal>(_key, "$[?(@>10)]")).ShouldBe([100m / 3, 20]);
        JsonSerializer.Deserialize<decimal[]>($"{await _kv.JsonGetAsync(_key)}").ShouldBe([100m / 3, 20, 5]);
        await _kv.ExecuteAsync("JSON.NUMINCRBY", _key, "$[0]", 1);
        (await _kv.JsonGetValueAsync<decimal>(_key, "$[0]")).ShouldBe(34.333333333333336m);
    }

    [Fact]
    public async Task A_long_number_with_an_exponent_is_not_taken_for_a_double_of_the_node()
    {
        await _kv.JsonSetValueAsync(_key, "$", JsonNode.Parse("1.0000000000000000000001e20"));

        (await _kv.JsonGetValueAsync<decimal>(_key)).ShouldBe(100000000000000000000.01m);
    }

    [Fact]
    public async Task A_number_that_release_0_6_stored_as_a_string_is_still_read()
    {
        await _kv.JsonSetAsync(_key, "$", "\"33.333333333333333333333333333E-0\"");

        (await _kv.JsonGetValueAsync<decimal>(_key)).ShouldBe(100m / 3);
    }

    [Fact]
    public async Task A_document_with_plain_numbers_is_still_read()
    {
        await _kv.JsonSetAsync(_key, "$", """{"Decimals":[19.99,33.333333333333333333],"Integers":[7],"Wide":1}""");

        (await _kv.JsonGetValueAsync<Numbers>(_key)).ShouldNotBeNull().Decimals.ShouldBe([19.99m, 33.333333333333336m]);
    }

    [Fact]
    public async Task Search_finds_an_exact_number_in_both_its_forms()
    {
        await _kv.ExecuteAsync(
            "FT.CREATE", _key, "ON", "JSON", "PREFIX", 1, _key, "SCHEMA", "$.Price", "AS", "price", "NUMERIC");
        await _kv.JsonSetValueAsync($"{_key}:third", "$", new { Price = 100m / 3 });
        await _kv.JsonSetAsync($"{_key}:old-third", "$", """{"Price":"33.333333333333333333333333333E-0"}""");
        await _kv.JsonSetValueAsync($"{_key}:text", "$", new { Price = "33.5" });

        var found = await _kv.SearchAsync(_key, new("@price:[33 34]"));

        found.Hits.Select(static hit => $"{hit.Key}".Split(':')[1]).ShouldBe(["third", "old-third"], ignoreOrder: true);
    }

    private sealed record Numbers(decimal[] Decimals, Int128[] Integers, UInt128 Wide);

    [JsonSerializable(typeof(Numbers))]
    private sealed partial class Generated : JsonSerializerContext;
}
