using KvStore.Cli.Tests.Import;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Export;

public sealed class RoundedDocumentTests
{
    private const string Third = "33.333333333333333333333333333";

    /// <summary>The form in which the client marks an exact number. Without it, a node rounds as Redis does.</summary>
    private const string Exact = $"\"{Third}\\u0045-0\"";

    [Theory]
    [InlineData(Third, 1)]
    [InlineData(Exact, 0)]
    public async Task A_comparison_counts_the_documents_that_the_target_has_rounded(string copy, int rounded)
    {
        using StoreServer source = new(), target = new();
        using var from = await StoreAsync(source, Exact);
        using var to = await StoreAsync(target, copy);
        var comparison = new Comparison(new Quiet(from), to, StoreServer.MaxValueBytes, static _ => { });

        await foreach (var differences in comparison.FindKeysAsync(database: 0))
            differences.ShouldBeEmpty();

        comparison.RoundedDocuments.ShouldBe(rounded);
    }

    private static Task<SourceNode> StoreAsync(StoreServer server, string document)
    {
        server.Call("JSON.SET", "k", "$", document);
        return SourceNode.OpenAsync(Endpoint.Take([$"127.0.0.1:{server.Port}"], out _), TimeSpan.FromMinutes(1));
    }

    private sealed class Quiet(SourceNode node) : IQuietSource
    {
        public SourceNode Node => node;

        public long NowMs => 0;

        public bool HasEvicted => false;

        public Task RequireAsync() => Task.CompletedTask;
    }
}
