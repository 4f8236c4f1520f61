namespace KvStore.Search.Tests.Documents;

public sealed class FieldReaderTests : DocumentTests
{
    private const string NoStrings = "Invalid JSON type: expected strings or nulls";

    [Theory]
    [InlineData("Tag", "A, b\u00ff", "A, b\u00ff")]
    [InlineData("Text", "", "")]
    [InlineData("Numeric", "-1.5e1", "-15")]
    [InlineData("Numeric", "nan", "Invalid numeric value")]
    [InlineData("Numeric", "", "Invalid numeric value")]
    [InlineData("Geo", "1, -2", "1/-2")]
    [InlineData("Geo", "1 2", "1/2")]
    [InlineData("Geo", "1,", "Invalid geo string")]
    [InlineData("Geo", "", "Invalid geo string")]
    [InlineData("Geo", "1,86", "Invalid geo coordinates")]
    [InlineData("Float32", "aaaabbbb", "6161616162626262")]
    [InlineData("Float32", "aaaa", "Could not add vector with blob size 4 (expected size 8)")]
    [InlineData("Float32", "aaaabb\u00c0\u00ff", "Invalid vector element at index 1")]
    [InlineData("Float64", "aaaaaa\u00f0\u00ffbbbbbbbb", "Invalid vector element at index 0")]
    [InlineData("Int8", "\u00ff\u00ff", "FFFF")]
    public void A_hash_field_is_converted_to_the_type_of_its_attribute(string type, string value, string expected)
    {
        Store.Resp("HSET", "k", "a", value);

        Describe(Read(Schema(type))).ShouldBe(expected);
    }

    [Theory]
    [InlineData("Text", "$.a", @"'x\n\u00e9'", "x\n\u00c3\u00a9")]
    [InlineData("Text", "$.b", "1", "missing")]
    [InlineData("Text", "$.a", "null", "")]
    [InlineData("Text", "$.a", "true", NoStrings)]
    [InlineData("Tag", "$.a", "true", "true")]
    [InlineData("Tag", "$.a", "[true]", NoStrings)]
    [InlineData("Tag", "$.a", "1", NoStrings)]
    [InlineData("Tag", "$.a", "{}", NoStrings)]
    [InlineData("Tag", "$.a", "[]", "")]
    [InlineData("Tag", "$.a[*]", "[]", "missing")]
    [InlineData("Tag", "$.a", "['x',null,'y']", "x|y")]
    [InlineData("Tag", "$..b", "[{'b':'x'},{'b':'y'}]", "x|y")]
    [InlineData("Tag", "$.a[*]", "[['x'],['y']]", NoStrings)]
    [InlineData("Numeric", "$.a[?(@>1)]", "[1,2.0,3]", "2|3")]
    [InlineData("Numeric", "$.a", "'1'", "Invalid JSON type: expected numbers or nulls")]
    [InlineData("Geo", "$.a", "['1,2','3,4']", "1/2|3/4")]
    [InlineData("Float32", "$.a", "[1,-0.5]", "0000803F000000BF")]
    [InlineData("Float64", "$.a", "[1,2]", "000000000000F03F0000000000000040")]
    [InlineData("Float16", "$.a", "[1,-2]", "003C00C0")]
    [InlineData("BFloat16", "$.a", "[1.00390625,1.01171875]", "803F823F")]
    [InlineData("BFloat16", "$.a", "[1.00390625001,-1e-40]", "803F0180")]
    [InlineData("Int8", "$.a", "[-128,127]", "807F")]
    [InlineData("UInt8", "$.a", "[[0,255],[1,2]]", "00FF|0102")]
    [InlineData("UInt8", "$.a[*]", "[null,[1,2]]", "0102")]
    [InlineData("Int8", "$.a", "[1,128]", "Invalid vector element at index 1")]
    [InlineData("UInt8", "$.a", "[0.5,1]", "Invalid vector element at index 0")]
    [InlineData("Float16", "$.a", "[1,70000]", "Invalid vector element at index 1")]
    [InlineData("Float32", "$.a", "['1,2']", "Invalid vector element at index 0")]
    [InlineData("Float32", "$.a", "[]", "Invalid vector length. Expected 2, got 0")]
    [InlineData("Float32", "$.a", "'aaaabbbb'", "Invalid JSON type: expected arrays of numbers or nulls")]
    public void JSON_matches_are_converted_to_the_type_of_their_attribute(
        string type, string path, string json, string expected)
    {
        Run($"JSON.SET k $ {{'a':{json}}}".Replace('\'', '"'));

        Describe(Read(Schema(type, path))).ShouldBe(expected);
    }

    private static string Describe(Document document) => document.Fields switch
    {
        [{ IsMissing: true }] => "missing",
        [var values] => string.Join('|', values.Texts
            .Concat(values.Numbers.Select(static number => $"{number}"))
            .Concat(values.Locations.Select(static at => $"{at.Longitude}/{at.Latitude}"))
            .Concat(values.Vectors.Select(Convert.ToHexString))),
        _ => document.Failure![..^" in attribute 'f'".Length],
    };
}
