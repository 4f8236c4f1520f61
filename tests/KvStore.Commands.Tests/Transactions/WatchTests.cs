using System.Text;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Transactions;

/// <summary>EXEC does not execute when a client, a peer or time has changed a watched key.</summary>
public sealed class WatchTests : IDisposable
{
    private const string Executed = "OK\nQUEUED\nPONG\n\n";
    private const string NotExecuted = "OK\nQUEUED\n(nil)\n";

    private readonly TestStore _store = new();
    private readonly ClientSession _other = new(4, "10.0.0.8:5000", "10.0.0.1:6100", TestStore.StartMs);

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("SET a 1")]
    [InlineData("EXPIRE a 100")]
    [InlineData("DEL a")]
    [InlineData("FLUSHALL")]
    public void Another_client_breaks_a_watch(string change)
    {
        _store.Send("SET a 1\nWATCH b a\n");
        _store.SendAs(_other, change + "\n");
        Transact().ShouldBe(NotExecuted);
        Transact().ShouldBe(Executed, "the watch is over");
    }

    [Fact]
    public void Another_client_that_reads_or_writes_other_keys_does_not()
    {
        _store.Send("SET a 1\nWATCH a\n");
        _store.SendAs(_other, "GET a\nSET b 1\nSET aa 1\nDEL b\n");
        Transact().ShouldBe(Executed);
    }

    [Theory]
    [InlineData(RecordKind.Value, NotExecuted)]
    [InlineData(RecordKind.Deleted, NotExecuted)]
    [InlineData(RecordKind.Flush, NotExecuted)]
    public void What_a_peer_wrote_breaks_a_watch(RecordKind kind, string reply)
    {
        _store.Send("SET a 1\nWATCH a\n");
        Receive(kind, "a", ahead: 10);
        Transact().ShouldBe(reply);
    }

    [Fact]
    public void What_a_peer_wrote_earlier_or_deleted_of_nothing_does_not()
    {
        _store.Send("SET a 1\nWATCH a none\n");
        Receive(RecordKind.Value, "a", ahead: -1_000);
        Receive(RecordKind.Deleted, "none", ahead: 10);
        Transact().ShouldBe(Executed);
    }

    [Fact]
    public void Time_breaks_a_watch_though_nobody_has_looked()
    {
        _store.Send("SET a 1 PX 100\nWATCH a\n");
        _store.Replica.Advance(TestStore.StartMs + 99);
        Transact().ShouldBe(Executed);
        _store.Send("WATCH a\n");
        _store.Replica.Advance(TestStore.StartMs + 100);
        Transact().ShouldBe(NotExecuted);
        _store.Send("SET a 1 PX 100\n");
        _store.Replica.Advance(TestStore.StartMs + 300);
        _store.Send("WATCH a\nGET a\n");
        Transact().ShouldBe(Executed, "it had expired before");
    }

    [Fact]
    public void A_change_of_a_field_is_one_of_its_key()
    {
        _store.Send("WATCH h\n");
        Write(KeyType.Hash, database: 1, "h", "field");
        Write(KeyType.Hash, database: 0, "hh", "field");
        Transact().ShouldBe(Executed, "that was another database, and another hash");
        _store.Send("WATCH h\n");
        Write(KeyType.Hash, database: 0, "h", "field");
        Transact().ShouldBe(NotExecuted);
    }

    [Theory]
    [InlineData("HSET h a 2", NotExecuted)]
    [InlineData("HDEL h a", NotExecuted)]
    [InlineData("EXPIRE h 100", NotExecuted)]
    [InlineData("RENAME h g", NotExecuted)]
    [InlineData("FLUSHDB", NotExecuted)]
    [InlineData("SELECT 3\nHSET h a 2\nFLUSHDB", Executed)]
    public void Hashes_are_watched_as_other_keys_are_each_in_its_database(string change, string reply)
    {
        _store.Send("HSET h a 1 b 1\nWATCH h\n");
        _store.SendAs(_other, change + "\n");
        Transact().ShouldBe(reply);
    }

    [Fact]
    public void A_key_is_watched_in_the_database_that_was_selected_then()
    {
        _store.Send("SELECT 3\nSET a 1 PX 100\nWATCH a\nSELECT 0\nSET a 1\n");
        Transact().ShouldBe(Executed);
        _store.Send("SELECT 3\nWATCH a\nSELECT 0\n");
        _store.Replica.Advance(TestStore.StartMs + 100);
        Transact().ShouldBe(NotExecuted);
    }

    [Fact]
    public void Events_of_keys_are_published_while_keys_are_watched_and_within_transactions()
    {
        _store.Notify("KEA");
        var subscriber = TestStore.Connect(9);
        _store.SendAs(subscriber, "PSUBSCRIBE __keyevent*\n");
        _store.Send("WATCH a\n");
        _store.SendAs(_other, "SET a 1\n");
        Transact().ShouldBe(NotExecuted);
        _store.Send("MULTI\nSET b 1\nDEL b\nEXEC\n");
        var events = new List<string>();
        while (subscriber.Pushes!.TryTake(out var message))
            events.Add(Encoding.ASCII.GetString(message).Split(' ')[2].Trim());
        events.ShouldBe(["__keyevent@0__:set", "__keyevent@0__:set", "__keyevent@0__:del"]);
    }

    [Fact]
    public void The_keyspace_tells_of_changes_only_while_a_key_is_watched()
    {
        _store.Replica.Changes.HasListeners.ShouldBeFalse();
        _store.Send("WATCH a b a\n");
        _store.SendAs(_other, "WATCH a\n");
        _store.Replica.Changes.HasListeners.ShouldBeTrue();
        _store.Send("UNWATCH\n");
        _store.Replica.Changes.HasListeners.ShouldBeTrue();
        _other.IsRemembered.ShouldBeTrue();
        _store.Parts.Connections.End(_other);
        _other.IsRemembered.ShouldBeFalse();
        _store.Replica.Changes.HasListeners.ShouldBeFalse();
    }

    [Fact]
    public void What_a_connection_may_watch_is_bounded()
    {
        using var store = new TestStore(new() { MaxTransactionBytes = 1_000 });
        store.Send("WATCH a b c d e f g\n").ShouldBe("OK\n");
        store.Send("WATCH h\n").ShouldBe(
            "ERR watched keys of 1032 bytes exceed the limit of 1000 bytes; no keys are watched now\n");
        store.Session.IsRemembered.ShouldBeFalse();
    }

    [Fact]
    public void Several_observers_hear_of_every_change_and_may_leave_while_they_do()
    {
        var heard = new List<string>();
        var observers = _store.Replica.Changes;
        var first = new Listener("1", heard);
        var second = new Listener("2", heard) { Leaves = observers };
        observers.Subscribe(first);
        observers.Subscribe(second);
        _store.Send("SET a 1 PX 10\n");
        _store.Replica.Advance(TestStore.StartMs + 10);
        observers.Subscribe(second);
        _store.Send("GET a\nFLUSHALL\n");
        heard.ShouldBe(["1 Written a", "2 Written a", "1 Expired a", "2 Expired a", "1 Flushed"]);
        observers.Unsubscribe(first);
        _store.Replica.Changes.HasListeners.ShouldBeFalse();
    }

    private string Transact() => _store.Send("MULTI\nPING\nEXEC\n");

    private void Write(KeyType kind, int database, string key, string field)
    {
        var (keyBytes, fieldBytes) = (Encoding.ASCII.GetBytes(key), Encoding.ASCII.GetBytes(field));
        _store.Replica.Writes.Set(new StorageKey(database, keyBytes, kind, fieldBytes).ToArray(), "v"u8);
    }

    private void Receive(RecordKind kind, string key, int ahead)
    {
        var bytes = new byte[100];
        var version = new VersionStamp((ulong)(TestStore.StartMs + ahead) << HybridClock.CounterBits, new(9));
        var record = new EntryRecord(kind, version, default, 0, Encoding.ASCII.GetBytes(key), "v"u8);
        _store.Replica.Persistence.Restore(new EntriesItem(1, bytes.AsMemory(0, record.Write(bytes, origin: default))));
    }

    private sealed class Listener(string name, List<string> heard) : IChangeListener
    {
        public ChangeFeed? Leaves { get; init; }

        public void OnChange(in Change change)
        {
            heard.Add($"{name} {change.Kind} {Encoding.ASCII.GetString(change.Name)}".TrimEnd());
            Leaves?.Unsubscribe(this);
        }
    }
}
