using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Collection(nameof(JournalCluster))]
public sealed class JournalSpecs(JournalCluster shared)
{
    private static readonly string[] Names = ["", "%", "}{", "1:a b\n", "%007B", "{", "größe😀", "\ud800", "\ud801"];

    private readonly KvClient _kv = shared.Cluster.Client;

    [Fact]
    public async Task Random_writes_and_deletions_under_awkward_names_match_a_list()
    {
        using var kit = new JournalKit(_kv, "model:");
        var random = new Random(79);
        var model = new List<(string Id, long Number, string[] Tags, string Event)>();
        var highest = new Dictionary<string, long>(StringComparer.Ordinal);
        for (var step = 0; step < 100; step++)
        {
            var id = Names[random.Next(Names.Length)];
            // Akka has no deletion for the empty id.
            if (random.Next(5) == 0 && id.Length > 0)
            {
                var last = random.Next(8);
                await kit.DeleteAsync(id, last);
                model.RemoveAll(e => e.Id == id && e.Number <= last);
                continue;
            }
            var tags = random.GetItems(Names, random.Next(4));
            model.Add((id, highest[id] = highest.GetValueOrDefault(id) + 1, tags, $"e{step}"));
            await kit.WriteAsync(id, highest[id], Tag($"e{step}", tags));
        }

        (await kit.ListAsync(kit.Queries.CurrentPersistenceIds())).ShouldBe(highest.Keys);
        foreach (var name in Names)
        {
            await kit.ShouldRecoverAsync(name, highest[name], [.. from e in model where e.Id == name select e.Event]);
            var tagged = await kit.ListAsync(kit.Queries.CurrentEventsByTag(name));
            tagged.Select(static e => (e.PersistenceId, e.SequenceNr, (string)e.Event))
                .ShouldBe(from e in model where e.Tags.Contains(name) select (e.Id, e.Number, e.Event));
            tagged.ShouldAllBe(e => Array.IndexOf(e.Tags, name) >= 0);
            foreach (var offset in (Offset[])[tagged[0].Offset, Offset.FromEnd(tagged.Count - 1)])
            {
                (await kit.EventsAsync(kit.Queries.CurrentEventsByTag(name, offset)))
                    .ShouldBe(tagged.Skip(1).Select(static e => e.Event));
            }
        }
    }

    [Fact]
    public async Task A_second_writer_of_a_number_is_refused_with_its_later_writes()
    {
        using var kit = new JournalKit(_kv, "second:");
        // The late writer needs two commits, and the second would fit.
        object[] page = [.. Enumerable.Repeat("same", 256)];
        await kit.WriteAsync("a", 1, page);

        (await kit.TryWriteAsync(Atomic("a", "late", 1, page), Atomic("a", "late", 257, "x")))
            .ShouldContain("Another actor");
        (await kit.TryWriteAsync(Atomic("a", "w", 258, "x"))).ShouldContain("gap");
        await kit.ShouldRecoverAsync("a", 256, page);
    }

    [Fact]
    public async Task A_rejected_write_stores_no_event_and_keeps_its_numbers_from_other_writers()
    {
        using var kit = new JournalKit(_kv, "rejected:");
        (await kit.TryWriteAsync(Atomic("a", "w", 1, "x", new Unserializable()))).ShouldBe("rejected");
        (await kit.TryWriteAsync(Atomic("a", "other", 1, "y", "z"))).ShouldContain("Another actor");
        await kit.WriteAsync("a", 3, "kept");

        await kit.ShouldRecoverAsync("a", 3, "kept");
        (await kit.EventsAsync(kit.Queries.CurrentEventsByPersistenceId("a", 0, 9))).ShouldBe(["kept"]);
    }

    // A rejection that the journal does not see would leave a gap.
    [Fact]
    public async Task An_adapter_that_throws_fails_the_write()
    {
        using var kit = new JournalKit(_kv, "adapter:", $$"""
            event-adapters.broken = "{{typeof(BrokenAdapter).AssemblyQualifiedName}}"
            event-adapter-bindings { "System.String" = broken }
            """);
        (await kit.TryWriteAsync(Atomic("a", "w", 1, "x"))).ShouldBe("broken adapter");
    }

    [Fact]
    public async Task A_write_that_exceeds_a_limit_of_the_store_leaves_nothing()
    {
        using var kit = new JournalKit(_kv, "limit:");
        foreach (var oversized in (object[])[new byte[2 << 20], Tag("y", new string('t', 70_000))])
            (await kit.TryWriteAsync(Atomic("a", "w", 1, Tag("x", "t"), oversized))).ShouldStartWith("ERR");

        await kit.ShouldRecoverAsync("a", 0);
        (await kit.EventsAsync(kit.Queries.CurrentEventsByTag("t"))).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_repeat_after_a_lost_reply_stores_nothing_twice()
    {
        var replies = 0;
        await using var lossy =
            LossyStream.CreateClient(shared.Cluster.ConnectionString, () => Interlocked.Increment(ref replies) == 3);
        using var kit = new JournalKit(lossy, "lost:");
        await kit.WriteAsync("a", 1, "x");
        await kit.WriteAsync("a", 2, Tag("y", "t"), Tag("z", "t"));

        replies.ShouldBe(4, "the id, the first write, and the second write twice");
        await kit.ShouldRecoverAsync("a", 3, "x", "y", "z");
        (await kit.ListAsync(kit.Queries.CurrentEventsByTag("t"))).Select(static e => e.Offset)
            .ShouldBe([Offset.Sequence(1), Offset.Sequence(2)]);
    }

    [Theory]
    [InlineData(600, 1)]
    [InlineData(5, 140_000)]
    public async Task Replay_queries_and_deletion_work_in_bounded_pages(int count, int sizeBytes)
    {
        using var kit = new JournalKit(_kv, $"pages{count}:");
        object[] events = [.. Enumerable.Range(0, count).Select(i => $"{i}".PadRight(sizeBytes))];
        await kit.WriteAsync("a", 1, [.. events.Select(static e => Tag(e, "t"))]);
        await _kv.ExecuteAsync("CONFIG", "RESETSTAT");

        await kit.ShouldRecoverAsync("a", count, events);
        (await kit.EventsAsync(kit.Queries.CurrentEventsByTag("t"))).ShouldBe(events);
        await kit.DeleteAsync("a", long.MaxValue);

        var calls = (await _kv.ExecuteAsync("INFO", "commandstats")).ToString();
        // Twice three pages, and two reads of the highest number.
        calls.ShouldContain("cmdstat_eval_ro:calls=8,");
        calls.ShouldContain("cmdstat_hdel:calls=3,");
        (await _kv.ExecuteAsync("HLEN", $"pages{count}:{{a}}:events")).Integer.ShouldBe(1);
        (await _kv.ExistsAsync($"pages{count}:tag:t")).ShouldBeFalse();
        await kit.ShouldRecoverAsync("a", count);
        await kit.WriteAsync("a", count + 1, Tag("next", "t"));
        (await kit.EventsAsync(kit.Queries.CurrentEventsByTag("t", Offset.Sequence(count)))).ShouldBe(["next"]);
    }

    [Fact]
    public async Task Live_queries_deliver_later_writes()
    {
        using var kit = new JournalKit(_kv, "live:", "start-from-snapshots = on");
        var byId = kit.EventsAsync(kit.Queries.EventsByPersistenceId("a", 2, 3));
        var byTag = kit.EventsAsync(kit.Queries.EventsByTag("t").Take(2));
        var ids = kit.ListAsync(kit.Queries.PersistenceIds().Take(2));
        await kit.WriteAsync("a", 1, Tag("a1", "t"), "a2");
        await kit.WriteAsync("b", 7, Tag("b7", "t"));
        await kit.WriteAsync("a", 3, "a3", "a4");

        (await byId).ShouldBe(["a2", "a3"]);
        (await byTag).ShouldBe(["a1", "b7"]);
        (await ids).ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task Snapshots_are_selected_and_deleted_by_number_and_exact_time_across_pages()
    {
        using var kit = new JournalKit(_kv, "snapshots:");
        await Task.WhenAll(Enumerable.Range(1, 260).Select(i => kit.SaveAsync("a", i, $"s{i}")));

        (await kit.LoadAsync("a", new(100))).ShouldBe("s100");
        (await kit.LoadAsync("a", new(long.MaxValue, Noon.AddTicks(4)))).ShouldBe("s4");
        await kit.AskSnapshotsAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new("a", 260, DateTime.MinValue)));
        await kit.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", new(258)));
        (await kit.LoadAsync("a")).ShouldBe("s259");
        (await kit.LoadAsync("a", new(258))).ShouldBeNull();
        (await _kv.ExecuteAsync("HLEN", "snapshots:{a}:snapshots")).Integer.ShouldBe(2);
    }

    [Fact]
    public async Task A_full_store_refuses_events_but_still_recovers_and_deletes()
    {
        using var kit = new JournalKit(_kv, "full:");
        await kit.WriteAsync("a", 1, Tag("x", "t"), "y");
        await kit.SaveAsync("a", 1, "state");
        await _kv.ExecuteAsync("CONFIG", "SET", "maxmemory", 1);
        try
        {
            (await kit.TryWriteAsync(Atomic("a", "w", 3, "z"))).ShouldContain("OOM");
            await kit.DeleteAsync("a", 1);
            await kit.ShouldRecoverAsync("a", 2, "y");
            await kit.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", new(1)));
        }
        finally
        {
            await _kv.ExecuteAsync("CONFIG", "SET", "maxmemory", 0);
        }
    }

    private sealed class BrokenAdapter : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => throw new NotSupportedException("broken adapter");
    }
}
