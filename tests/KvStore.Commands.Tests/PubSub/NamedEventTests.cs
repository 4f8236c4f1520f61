using KvStore.Core;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Protocol.Peer;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>Keyspace events that travel with a writer's mutations to a peer that has notifications on.</summary>
public sealed class NamedEventTests : IDisposable
{
    private static readonly IncarnationId Peer = new(2);

    private readonly TestStore _writer = new(settings: new ReplicaSettings { MessageBytes = 1024 });
    private readonly TestStore _reader = new();
    private readonly ClientSession _listener = TestStore.Connect(9);

    public NamedEventTests()
    {
        _reader.SendAs(_listener, "PSUBSCRIBE __keyevent@*\n");
        _reader.Notify("EAn");
    }

    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();
    }

    [Fact]
    public void A_peer_publishes_the_events_of_the_command_and_no_derived_ones()
    {
        Link();
        _writer.Send("INCR a\nRENAME a b\nSELECT 2\nHSET h f 1 g 2\nFLUSHDB\n");

        Published().ForEach(message => Receive(message));

        Events().ShouldBe(
            ["0 new a", "0 incrby a", "0 new b", "0 rename_from a", "0 rename_to b", "2 new h", "2 hset h"]);
    }

    [Fact]
    public void A_write_to_a_chunked_string_has_one_event_also_if_it_converts_the_string()
    {
        Link();
        _writer.Send("SET a v\nSETRANGE a 5119 xy\nSETBIT a 0 1\nAPPEND a z\nSET a w\n");

        Published().ForEach(message => Receive(message));

        Events().ShouldBe(["0 new a", "0 set a", "0 setrange a", "0 setbit a", "0 append a", "0 set a"]);
    }

    [Fact]
    public void A_write_that_has_already_arrived_gets_no_second_event()
    {
        Link();
        _writer.Send("INCR a\n");

        Receive(Published().Single(), isNew: false);

        Events().ShouldBeEmpty();
    }

    [Fact]
    public void A_pipeline_that_spans_several_messages_has_each_event_once()
    {
        Link();
        var keys = Enumerable.Range(0, 20).Select(static i => $"k{i}").ToList();
        _writer.Send(string.Concat(keys.Select(static key => $"SET {key} {new string('v', 300)}\n")));
        _reader.Notify("E$");

        var messages = Published();
        messages.ForEach(message => Receive(message));

        messages.Count.ShouldBeGreaterThan(1);
        Events().ShouldBe(keys.Select(static key => $"0 set {key}"));
    }

    [Fact]
    public void Mutations_from_before_a_peer_asked_travel_without_events()
    {
        _writer.Send("INCR a\n");
        Link();
        _writer.Send("INCR b\n");

        Published().ShouldHaveSingleItem().ShouldBeOfType<Mutations>();
    }

    [Fact]
    public void Events_are_no_longer_attached_when_the_peer_is_gone()
    {
        Link();
        _writer.KeyEvents.Forget(Peer);
        _writer.Send("INCR a\n");

        Published().ShouldHaveSingleItem().ShouldBeOfType<Mutations>();
    }

    [Fact]
    public void Events_of_mutations_that_are_never_published_are_not_kept()
    {
        using var alone = new TestStore(settings: new ReplicaSettings { PublishesAlone = false });
        alone.KeyEvents.Apply(Peer, _reader.KeyEvents.Read(SharedKind.KeyspaceEvents, [])!.Value);
        alone.Send("SET a 1\n");

        var later = new Mutations(alone.Replica.Incarnation, 2, 1, new byte[1]);
        alone.KeyEvents.Attach(later).ShouldBeOfType<NamedMutations>().Events.ShouldBeEmpty();
    }

    [Fact]
    public void A_key_in_a_range_that_the_group_does_not_own_has_no_events()
    {
        using var receiver = new TestStore(settings: new ReplicaSettings { Group = new() { Name = "g2" } });
        var listener = TestStore.Connect(10);
        receiver.SendAs(listener, "PSUBSCRIBE __keyevent@*\n");
        receiver.Notify("EA");

        receiver.Replica.Writes.Set("imported"u8, "1"u8);
        _reader.Replica.Writes.Set("owned"u8, "1"u8);

        ((TestPushes)listener.Pushes!).Take().ShouldBeEmpty();
        Events().ShouldBe(["0 set owned"]);
    }

    private void Link() => _writer.KeyEvents.Apply(Peer, _reader.KeyEvents.Read(SharedKind.KeyspaceEvents, [])!.Value);

    private List<PeerMessage> Published()
    {
        _writer.Replica.Flush();
        return
        [
            .. _writer.Replica.Outbox.Effects.Select(static effect => effect.Message).OfType<Mutations>()
                .Select(_writer.KeyEvents.Attach)
                .Select(static message => PeerCodec.Decode(PeerCodec.Encode(message), PeerCodec.Manifest(message))),
        ];
    }

    // Reports each record to the notifier as the reader's keyspace would.
    private void Receive(PeerMessage message, bool isNew = true) =>
        _reader.Notifier.Receive((NamedMutations)message, mutations =>
        {
            var records = mutations.Records.Span;
            while (isNew && !records.IsEmpty)
            {
                var record = EntryRecord.Read(ref records, mutations.Origin);
                var entry = new EntryView(new VersionStamp(1, Peer), (EntryKind)record.Kind, 0, []);
                ((IChangeListener)_reader.Notifier).OnChange(new(ChangeKind.Written, record.Key, entry));
            }
        });

    private IEnumerable<string> Events() => ((TestPushes)_listener.Pushes!).Take()
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => line[(line.LastIndexOf('@') + 1)..].Replace("__:", " ", StringComparison.Ordinal));
}
