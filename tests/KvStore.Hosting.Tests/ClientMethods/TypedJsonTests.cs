using System.Text.Json;
using System.Text.Json.Serialization;

namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed partial class TypedJsonTests(ProtectedNode node)
{
    private static readonly Pet Cat = new("Zoë", 3);

    private readonly KvClient _kv = node.Client;

    [Theory]
    [InlineData("$")]
    [InlineData(".")]
    public async Task An_object_is_stored_and_read_with_the_callers_options(string root)
    {
        var web = JsonSerializerOptions.Web;
        (await _kv.JsonSetValueAsync("j1", root, Cat with { Age = 1 }, web)).ShouldBeTrue();
        await _kv.JsonMergeValueAsync("j1", root, new { Age = 3 }, web);

        (await _kv.JsonGetValueAsync<Pet>("j1", root, web)).ShouldBe(Cat);
        (await _kv.JsonGetMatchesAsync<Pet>("j1", root, web)).ShouldBe([Cat]);
        (await _kv.JsonGetValuesAsync<Pet>(["j1", "none"], root, web)).ShouldBe([Cat, null]);
        (await _kv.JsonGetValueAsync<int>("j1", "$.age")).ShouldBe(3);
    }

    [Fact]
    public async Task Generated_metadata_works_too()
    {
        await _kv.JsonSetValueAsync("j2", "$", Cat with { Age = 1 }, Pets.Default.Pet);
        await _kv.JsonMergeValueAsync("j2", "$.Age", 3, Pets.Default.Int32);

        (await _kv.JsonGetValueAsync("j2", Pets.Default.Pet)).ShouldBe(Cat);
        (await _kv.JsonGetMatchesAsync("j2", Pets.Default.Int32, "$..Age")).ShouldBe([3]);
        (await _kv.JsonGetValuesAsync(["none", "j2"], Pets.Default.Pet)).ShouldBe([null, Cat]);
    }

    [Fact]
    public async Task An_array_is_one_match_and_a_missing_value_is_the_default()
    {
        await _kv.JsonSetAsync("j3", "$", "[1,2]");

        (await _kv.JsonGetValueAsync<int[]>("j3")).ShouldBe([1, 2]);
        (await _kv.JsonGetMatchesAsync<int>("j3", "$[*]")).ShouldBe([1, 2]);
        (await _kv.JsonGetValueAsync<int?>("j3", "$.none")).ShouldBeNull();
        (await _kv.JsonGetValueAsync<Pet>("none")).ShouldBeNull();
        (await _kv.JsonGetMatchesAsync<Pet>("none")).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_value_of_another_type_fails_only_its_own_call()
    {
        await using var transaction = _kv.CreateTransaction();
        _ = transaction.JsonSetValueAsync("j4", "$", "[1]");
        var wrong = transaction.JsonGetValueAsync<int[]>("j4");
        var right = transaction.JsonGetValueAsync<string>("j4");
        (await transaction.CommitAsync()).ShouldBeTrue();

        await Should.ThrowAsync<JsonException>(wrong);
        (await right).ShouldBe("[1]");
    }

    private sealed record Pet(string Name, int Age);

    [JsonSerializable(typeof(Pet))]
    private sealed partial class Pets : JsonSerializerContext;
}
