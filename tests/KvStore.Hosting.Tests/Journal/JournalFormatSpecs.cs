using Akka.Persistence;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Collection(nameof(JournalCluster))]
public sealed class JournalFormatSpecs(JournalCluster shared)
{
    private const string Id = "a{é";
    private static readonly byte[] Event = [1, 2];
    private static readonly byte[] State = [9];

    private readonly KvClient _kv = shared.Cluster.Client;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_fixture_of_each_format_is_read_and_continued(int format)
    {
        foreach (var command in Fixture($"old{format}", format))
            await _kv.ExecuteAsync(command);
        using var kit = new JournalKit(_kv, $"old{format}:");

        await kit.ShouldRecoverAsync(Id, 3, Event);
        (await kit.LoadAsync(Id)).ShouldBe(State);
        (await kit.ListAsync(kit.Queries.CurrentPersistenceIds())).ShouldBe([Id]);
        var tagged = (await kit.ListAsync(kit.Queries.CurrentEventsByTag("t u"))).ShouldHaveSingleItem();
        (tagged.PersistenceId, tagged.SequenceNr, tagged.Timestamp).ShouldBe((Id, 2, Noon.Ticks));

        await kit.WriteAsync(Id, 4, "next");
        await kit.ShouldRecoverAsync(Id, 4, Event, "next");
        $"{await _kv.GetAsync($"old{format}:format")}".ShouldBe("2");
    }

    [Fact]
    public async Task A_full_store_in_the_older_format_is_recovered()
    {
        foreach (var command in Fixture("old-full", 1))
            await _kv.ExecuteAsync(command);
        await using var full = await FullStore.FillAsync(_kv);
        using var kit = new JournalKit(_kv, "old-full:");

        await kit.ShouldRecoverAsync(Id, 3, Event);
    }

    [Fact]
    public async Task A_removed_record_fails_even_a_recovery_that_starts_after_it()
    {
        using var kit = new JournalKit(_kv, "hole:");
        await kit.WriteAsync("a", 1, "x", "y", "z");
        await _kv.ExecuteAsync("HDEL", "hole:{a}:events", 1);

        kit.Journal.Tell(new ReplayMessages(3, long.MaxValue, long.MaxValue, "a", kit.TestActor), kit.TestActor);

        (await kit.ExpectMsgAsync<ReplayMessagesFailure>(Patience)).Cause.ToString().ShouldContain("is missing");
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

        foreach (var words in Fixture("new", 2))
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
        await _kv.SetAsync("future:format", 3);
        using var kit = new JournalKit(_kv, "future:");
        (await kit.TryWriteAsync(Atomic("a", "w", 1, "x"))).ShouldContain("have format 3");
    }

    private static IEnumerable<KvValue[]> Fixture(string prefix, int format) =>
        File.ReadLines(Path.Combine(Repository.Root, $"tests/KvStore.Hosting.Tests/Journal/format-{format}.txt"))
            .Skip(1)
            .Select(line => line.Replace("PREFIX", prefix, StringComparison.Ordinal).Split(' ').Select(Word).ToArray());

    private static string Hex(long ticks) => Convert.ToHexString(BitConverter.GetBytes(ticks));

    private static KvValue Word(string text) => text is ['0', 'x', .. var hex] ? Convert.FromHexString(hex) : text;
}
