using KvStore.Commands.Views;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>Events of keys that no command of this node brings, and the letters that choose them.</summary>
public sealed class KeyspaceEventTests : IDisposable
{
    private readonly TestStore _store = new();
    private readonly ClientSession _listener = TestStore.Connect(9);

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("SET k v", "DEL k")]
    [InlineData("HSET k f v", "DEL k")]
    [InlineData("HSET k f v", "HDEL k f")]
    public void Deleting_an_expired_key_publishes_only_its_expiry(string write, string delete)
    {
        _store.Send($"{write}\nPEXPIRE k 10\n");
        _store.SendAs(_listener, "PSUBSCRIBE __keyevent@0__:*\n");
        _store.Notify("EA");
        _store.Replica.Advance(TestStore.StartMs + 10);
        _store.Send($"{delete}\n").ShouldBe("0\n");
        Read().ShouldBe("pmessage __keyevent@0__:* __keyevent@0__:expired k\n");
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("KEA", "AKE")]
    [InlineData("KEAn", "AKE")]
    [InlineData("KEAm", "AKEm")]
    [InlineData("mn", "nm")]
    [InlineData("K", "K")]
    [InlineData("A", "A")]
    [InlineData("$lshzxeKE", "$lshzxeKE")]
    [InlineData("g$lshzxetdnKEm", "AKEm")]
    [InlineData("g$lshzxeKE", "g$lshzxeKE")]
    public void Letters_are_read_and_written_as_Redis_does(string letters, string shown)
    {
        KeyspaceEvents.TryParse(letters, out var events).ShouldBeTrue();
        events.ToString().ShouldBe(shown);
        events.Has(KeyspaceEventClasses.New).ShouldBe(letters.Contains('n', StringComparison.Ordinal));
    }

    [Fact]
    public void A_letter_that_is_none_is_refused()
    {
        KeyspaceEvents.TryParse("KEq", out _).ShouldBeFalse();
        KeyspaceEvents.TryParse("KE A", out _).ShouldBeFalse();
    }

    [Theory]
    [InlineData("KA", true)]
    [InlineData("En", true)]
    [InlineData("KEm", true)]
    [InlineData("Amn", false)]
    [InlineData("KE", false)]
    [InlineData("", false)]
    public void Events_are_on_where_there_is_one_and_a_channel_for_it(string letters, bool isOn)
    {
        KeyspaceEvents.TryParse(letters, out var events).ShouldBeTrue();
        events.IsOn.ShouldBe(isOn);
    }

    [Fact]
    public void An_event_is_published_by_key_and_then_by_name()
    {
        Listen("KEA");
        _store.Send("SET foo bar\nGET foo\n");
        Read().ShouldBe("message __keyspace@0__:foo set\nmessage __keyevent@0__:set foo\n");
    }

    [Fact]
    public void Only_what_is_chosen_is_published()
    {
        Listen("Kg");
        _store.Send("SET foo bar\nEXPIRE foo 1\nDEL foo\n");
        Read().ShouldBe("message __keyspace@0__:foo expire\nmessage __keyspace@0__:foo del\n");
    }

    [Fact]
    public void A_key_that_has_expired_says_so_when_it_is_found()
    {
        _store.Serve();
        Listen("KEx");
        _store.Send("SET foo bar PX 100\nSET other bar PX 100\n");
        _store.Replica.Advance(TestStore.StartMs + 200);
        _store.Send("GET foo\n");
        Read().ShouldBe("message __keyspace@0__:foo expired\nmessage __keyevent@0__:expired foo\n");
        _store.Replica.Tick();
        Read().ShouldBe("message __keyevent@0__:expired other\n");
    }

    [Fact]
    public void What_a_peer_brings_is_told_by_what_it_is()
    {
        _store.SendAs(_listener, "PSUBSCRIBE *\n");
        _store.Notify("EA");
        Change(KeyType.None, 0, EntryKind.Value);
        Change(KeyType.None, 2, EntryKind.Deleted);
        Change(KeyType.None, 0, EntryKind.Expired);
        Change(KeyType.Hash, 0, EntryKind.Value);
        Change(KeyType.Hash, 3, EntryKind.Deleted);
        _store.ServerInfo.Loading = true;
        Change(KeyType.None, 0, EntryKind.Value);
        Read().ShouldBe(
            """
            pmessage * __keyevent@0__:set key
            pmessage * __keyevent@2__:del key
            pmessage * __keyevent@0__:expired key
            pmessage * __keyevent@0__:hset key
            pmessage * __keyevent@3__:hdel key

            """);
    }

    [Fact]
    public void A_key_that_is_evicted_is_not_said_to_be_deleted()
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = 1 << 20, Eviction = EvictionPolicy.AllKeysLru };
        using var store = new TestStore(settings: settings);
        var listener = TestStore.Connect(9);
        store.SendAs(listener, "PSUBSCRIBE __keyevent@0__:evicted __keyevent@0__:del\n");
        store.Notify("EA");
        var value = new string('v', 10_000);
        for (var i = 0; i < 200; i++)
            store.Resp("SET", $"k{i}", value);
        var lines = ((TestPushes)listener.Pushes!).Take().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.ShouldNotBeEmpty();
        lines.ShouldAllBe(static line => line.StartsWith("pmessage __keyevent@0__:evicted __keyevent@0__:evicted k"));
        store.Send("DEL k199\n").ShouldBe("1\n");
        ((TestPushes)listener.Pushes!).Take().ShouldBe("pmessage __keyevent@0__:del __keyevent@0__:del k199\n");
    }

    private void Listen(string letters)
    {
        _store.SendAs(
            _listener,
            "SUBSCRIBE __keyspace@0__:foo __keyevent@0__:set __keyevent@0__:del __keyevent@0__:expired\n");
        _store.Notify(letters);
    }

    // As the keyspace tells of an entry that it has taken in.
    private void Change(KeyType kind, int database, EntryKind entry)
    {
        var field = kind == KeyType.Hash ? "field"u8 : default;
        var name = new StorageKey(database, "key"u8, kind, field).ToArray();
        ((IChangeListener)_store.Notifier).OnChange(
            new(ChangeKind.Written, name, new EntryView(new VersionStamp(1, new(8)), entry, 0, [])));
    }

    private string Read() => ((TestPushes)_listener.Pushes!).Take();
}
