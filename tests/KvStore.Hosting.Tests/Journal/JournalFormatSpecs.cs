using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Collection(nameof(JournalCluster))]
public sealed class JournalFormatSpecs(JournalCluster shared)
{
    private const string Id = "a{é";
    private static readonly byte[] Event = [1, 2];
    private static readonly byte[] State = [9];

    private readonly KvClient _kv = shared.Cluster.Client;

    [Fact]
    public async Task The_fixture_of_format_1_is_read()
    {
        foreach (var command in Fixture("old"))
            await _kv.ExecuteAsync(command);
        using var kit = new JournalKit(_kv, "old:");

        await kit.ShouldRecoverAsync(Id, 3, Event);
        (await kit.LoadAsync(Id)).ShouldBe(State);
        (await kit.ListAsync(kit.Queries.CurrentPersistenceIds())).ShouldBe([Id]);
        var tagged = (await kit.ListAsync(kit.Queries.CurrentEventsByTag("t u"))).ShouldHaveSingleItem();
        (tagged.PersistenceId, tagged.SequenceNr, tagged.Timestamp).ShouldBe((Id, 2, Noon.Ticks));
    }

    [Fact]
    public async Task The_plugins_write_the_bytes_of_the_fixture()
    {
        using var kit = new JournalKit(_kv, "new:");
        await kit.WriteAsync(Id, 1, Tag(Event, "t u"), Tag(Event, "t u"));
        await kit.TryWriteAsync(Atomic(Id, "w", 3, new Unserializable()));
        await kit.SaveAsync(Id, 1, State);
        await kit.DeleteAsync(Id, 1);
        var now = (await kit.ListAsync(kit.Queries.CurrentEventsByTag("t u"))).Single().Timestamp;

        foreach (var words in Fixture("new"))
        {
            var stored = words[0].ToString() switch
            {
                "SET" => await _kv.ExecuteAsync("GET", words[1]),
                "HSET" => await _kv.ExecuteAsync("HGET", words[1], words[2]),
                _ => (await _kv.ExecuteAsync("ZRANGEBYSCORE", words[1], words[2], words[2])).Items.Single(),
            };
            Convert.ToHexString(stored.Bytes.Span).Replace(Hex(now), Hex(Noon.Ticks), StringComparison.Ordinal)
                .ShouldBe(Convert.ToHexString(words[^1].ToArray()));
        }
    }

    [Fact]
    public async Task Another_format_is_refused()
    {
        await _kv.SetAsync("future:format", 2);
        using var kit = new JournalKit(_kv, "future:");
        (await kit.TryWriteAsync(Atomic("a", "w", 1, "x"))).ShouldContain("have format 2");
    }

    private static IEnumerable<KvValue[]> Fixture(string prefix) =>
        File.ReadLines(Path.Combine(Repository.Root, "tests/KvStore.Hosting.Tests/Journal/format-1.txt")).Skip(1)
            .Select(line => line.Replace("PREFIX", prefix, StringComparison.Ordinal).Split(' ').Select(Word).ToArray());

    private static string Hex(long ticks) => Convert.ToHexString(BitConverter.GetBytes(ticks));

    private static KvValue Word(string text) => text is ['0', 'x', .. var hex] ? Convert.FromHexString(hex) : text;
}
