using System.Net.Sockets;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Collection(nameof(JournalCluster))]
public sealed class JournalFaultSpecs(JournalCluster shared)
{
    private readonly KvClient _kv = shared.Cluster.Client;

    [Fact]
    public async Task Peers_that_cannot_be_checked_cause_a_warning_and_the_next_connection_asks_again()
    {
        await using var user = await CreateUserAsync("peers", "-kvcluster");
        using var kit = new JournalKit(user, "peers:");
        await kit.EventFilter.Warning(contains: "NOPERM").ExpectOneAsync(() => kit.WriteAsync("a", 1, "x"));
        await _kv.ExecuteAsync("ACL", "SETUSER", "peers", "+@all");
        await _kv.ExecuteAsync("CONFIG", "RESETSTAT");

        // The first read opens a connection.
        await kit.ShouldRecoverAsync("a", 1, "x");
        (await _kv.ExecuteAsync("INFO", "commandstats")).ToString().ShouldContain("cmdstat_kvcluster");
    }

    [Fact]
    public async Task A_write_to_a_lost_journal_is_refused_unless_it_is_meant_to_start_from_snapshots()
    {
        const string late = "start-from-snapshots = on";
        using JournalKit writer = new(_kv, "gone:", late), reader = new(_kv, "gone:", late);
        using JournalKit restarted = new(_kv, "gone:"), fresh = new(_kv, "gone:", late);
        await writer.WriteAsync("a", 1, "x");
        await reader.ShouldRecoverAsync("a", 1, "x");
        await _kv.ExecuteAsync("DEL", "gone:{a}:events", "gone:ids");

        (await writer.TryWriteAsync(Atomic("a", "w", 2, "y"))).ShouldContain("has lost");
        (await reader.TryWriteAsync(Atomic("a", "w", 2, "y"))).ShouldContain("has lost");
        (await restarted.TryWriteAsync(Atomic("a", "w", 2, "y"))).ShouldContain(late);
        await fresh.EventFilter.Warning(contains: "starts at event 2")
            .ExpectOneAsync(() => fresh.WriteAsync("a", 2, "y"));
    }

    [Theory]
    [InlineData("tag")]
    [InlineData("id")]
    [InlineData("ids")]
    public async Task A_live_query_fails_when_its_journal_is_lost(string by)
    {
        var prefix = $"flushed-{by}:";
        using var kit = new JournalKit(_kv, prefix);
        await kit.WriteAsync("a", 1, Tag("x", "t"));
        var query = by switch
        {
            "tag" => kit.Queries.EventsByTag("t").Select(static e => e.PersistenceId),
            "id" => kit.Queries.EventsByPersistenceId("a", 0, long.MaxValue).Select(static e => e.PersistenceId),
            _ => kit.Queries.PersistenceIds(),
        };

        KvValue[] flush = ["DEL", $"{prefix}{{a}}:events", $"{prefix}ids", $"{prefix}tag:t", $"{prefix}tag-offsets"];
        var flushing = kit.ListAsync(query.SelectAsync(1, _ => _kv.ExecuteAsync(flush)));

        (await Should.ThrowAsync<AggregateException>(flushing)).Message.ShouldContain("has lost");
    }

    [Fact]
    public async Task Only_a_live_query_fails_if_it_resumes_after_an_offset_that_the_store_has_lost()
    {
        using var kit = new JournalKit(_kv, "resumed:");
        await kit.WriteAsync("a", 1, Tag("x", "t"));

        (await kit.EventsAsync(kit.Queries.CurrentEventsByTag("t", Offset.Sequence(2)))).ShouldBeEmpty();
        var beyond = kit.EventsAsync(kit.Queries.EventsByTag("t", Offset.Sequence(2)));
        (await Should.ThrowAsync<AggregateException>(beyond)).Message.ShouldContain("has lost");
    }

    [Fact]
    public void A_mistake_in_the_connection_string_is_an_error_in_the_log_of_Akka()
    {
        using var kit = new JournalKit(_kv, "mistake:", "connection-string = \"localhost,syncTimeout=5s\"");
        kit.Sys.EventStream.Subscribe(kit.TestActor, typeof(Akka.Event.Error));

        _ = kit.Journal;

        kit.ExpectMsg<Akka.Event.Error>(Patience).Cause.ToString().ShouldContain("syncTimeout");
    }

    [Fact]
    public async Task Delayed_deletions_spare_later_events_and_snapshots()
    {
        byte[] sent = [];
        await using var watched =
            LossyStream.CreateClient(shared.Cluster.ConnectionString, static () => false, bytes => sent = bytes);
        using var kit = new JournalKit(watched, "delayed:");
        await kit.WriteAsync("a", 1, "x");
        await kit.SaveAsync("a", 1, "old");
        await kit.DeleteAsync("a", long.MaxValue);
        var eventDeletion = sent;
        await kit.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", SnapshotSelectionCriteria.Latest));
        var snapshotDeletion = sent;
        await kit.AskSnapshotsAsync<SaveSnapshotSuccess>(new SaveSnapshot(new("a", 1, Noon.AddDays(1)), "again"));
        await kit.WriteAsync("a", 2, "y");
        await kit.SaveAsync("a", 2, "new");

        await ResendAsync(eventDeletion);
        await ResendAsync(snapshotDeletion);

        await kit.ShouldRecoverAsync("a", 2, "y");
        (await kit.LoadAsync("a")).ShouldBe("new");
        (await kit.LoadAsync("a", new(1))).ShouldBe("again");
    }

    [Fact]
    public async Task A_recovery_that_skips_deleted_events_warns()
    {
        using var kit = new JournalKit(_kv, "skipped:");
        await kit.WriteAsync("a", 1, "x", "y", "z");
        await kit.DeleteAsync("a", 2);
        await kit.EventFilter.Warning(contains: "without events 1 to 2")
            .ExpectOneAsync(() => kit.ShouldRecoverAsync("a", 3, "z"));
    }

    [Theory]
    [InlineData("type", "+@all", "tag:u")]
    [InlineData("offsets", "+@all", "tag-offsets")]
    [InlineData("acl", "-zadd", "unrelated")]
    public async Task A_write_whose_tag_fails_leaves_nothing(string name, string rule, string foreignKey)
    {
        await using var user = await CreateUserAsync(name, "+@all");
        using var kit = new JournalKit(user, $"{name}:");
        await kit.WriteAsync("a", 1, "x");
        await _kv.ExecuteAsync("ACL", "SETUSER", name, rule);
        await _kv.SetAsync($"{name}:{foreignKey}", "text");

        (await kit.TryWriteAsync(Atomic("a", "w", 2, Tag("y", "t"), Tag("z", "u")))).ShouldNotBe("stored");
        await kit.ShouldRecoverAsync("a", 1, "x");
        (await _kv.ExistsAsync($"{name}:tag:t")).ShouldBeFalse();
    }

    private async Task<KvClient> CreateUserAsync(string name, string rule)
    {
        await _kv.ExecuteAsync("ACL", "SETUSER", name, "on", ">pw", "~*", "+@all", rule);
        var options = KvClientOptions.Parse(shared.Cluster.ConnectionString);
        (options.User, options.Password) = (name, "pw");
        return new KvClient(options);
    }

    private async Task ResendAsync(byte[] request)
    {
        request.ShouldNotBeEmpty();
        await using var client = new KvClient(shared.Cluster.ConnectionString);
        using var connection = await client.OpenConnectionAsync();
        using var socket = new TcpClient();
        await socket.ConnectAsync(connection.Endpoint.Host, connection.Endpoint.Port);
        await socket.GetStream().WriteAsync(request);
        using var replies = new StreamReader(socket.GetStream());
        (await replies.ReadLineAsync().WaitAsync(Patience)).ShouldNotBeNull().ShouldNotStartWith("-");
    }
}
