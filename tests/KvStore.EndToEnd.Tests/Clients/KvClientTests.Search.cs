using KvStore.Client;

namespace KvStore.EndToEnd.Tests.Clients;

public sealed partial class KvClientTests
{
    [Fact]
    public async Task A_linearizable_search_finds_what_another_node_has_written()
    {
        await using var writer = Strict(0);
        await using var reader = Strict(1);
        await writer.IndexCreateAsync("books", new()
        {
            Prefixes = ["book:"],
            Fields = [new KvTextField("title"), new KvVectorField("topic", 1, KvMetric.L2)],
        });
        await writer.HashSetAsync("book:1", new() { ["title"] = "Dunes", ["topic"] = KvVectorField.Encode([1]) });

        (await reader.SearchAsync("books", new("dune"))).Hits.Single().Key.ShouldBe<KvValue>("book:1");
        (await reader.SearchNearestAsync("books", "topic", [3])).Single().Distance.ShouldBe(4);
        await writer.IndexDropAsync("books");
    }
}
