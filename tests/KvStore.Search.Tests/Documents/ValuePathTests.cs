using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Documents;

public sealed class ValuePathTests : SingleNodeSpec
{
    [Theory]
    [InlineData("$color", """{"color":"red"}""")]
    [InlineData("$colors[*]", """{"colors":["red"]}""")]
    [InlineData("$car.color", """{"car":{"color":"red"}}""")]
    [InlineData("$type", """{"type":"blue","$type":"red"}""")]
    public void A_path_needs_no_dot_after_its_dollar_sign(string path, string document)
    {
        Ask($"FT.CREATE j ON JSON SCHEMA {path} AS c TAG", $"JSON.SET k $ '{document}'").ShouldBe("OK OK");

        Ask($"FT.SEARCH j @c:{{red}} RETURN 4 c {path} AS p").ShouldBe("1 k c red p red");
    }
}
