using System.Text;
using KvStore.Commands.Tests.Blocking;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Removals;

/// <summary>FLUSHDB as one mutation, on three nodes.</summary>
public sealed class DatabaseFlushTests : IDisposable
{
    private readonly BlockingCluster _cluster = new();

    public DatabaseFlushTests() =>
        _cluster.Ask(0, "SET k zero", "SELECT 1", "SET k one", "RPUSH list a b", "HSET hash z 1 a 2");

    private long LastNumber => _cluster[0].Replica.Status.LastNumber;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("FLUSHDB ASYNC")]
    [InlineData("MULTI", "FLUSHDB", "EXEC")]
    [InlineData("EVAL FLUSHDB 0")]
    public void It_is_one_mutation_however_many_keys_it_removes(params string[] commands)
    {
        Fill(database: 0, keys: 2 * Keyspace.MaxSparedEntries);
        var before = LastNumber;

        _cluster.Ask(0, commands).ShouldEndWith("OK");

        (LastNumber - before).ShouldBe(1);
        _cluster.Ask(2, "DBSIZE", "SELECT 1", "GET k", "LRANGE list 0 -1", "HKEYS hash").ShouldBe("0 OK one a b z a");
        _cluster.Nodes.Cluster.CheckIdentical();
    }

    [Fact]
    public void Beside_a_large_collection_it_deletes_key_by_key()
    {
        var members = string.Join(' ', Enumerable.Range(0, 1_000));
        _cluster.Ask(0, ["SELECT 1", .. Enumerable.Repeat($"RPUSH list {members}", 11)]);

        _cluster.Ask(0, "MULTI", "FLUSHDB", "EXEC", "DBSIZE").ShouldBe("OK QUEUED OK 0");

        _cluster[0].Replica.Data.Flushes.ShouldBe(FlushVersions.None);
    }

    [Fact]
    public void It_removes_an_earlier_write_that_has_not_arrived_only_in_its_own_database()
    {
        _cluster.Nodes.Cluster.Turn(_cluster[1].Replica, static replica =>
        {
            replica.Writes.Set("late"u8, "1"u8);
            replica.Writes.Set(new StorageKey(1, "late"u8).ToArray(), "1"u8);
        });
        _cluster.Nodes.Cluster.NowMs++;

        _cluster.Send(0, "FLUSHDB");

        _cluster.Ask(0, "EXISTS late", "SELECT 1", "EXISTS late").ShouldBe("0 OK 1");
        _cluster.Nodes.Cluster.CheckIdentical();
    }

    [Fact]
    public void A_transaction_goes_on_with_the_other_databases_after_it()
    {
        _cluster.Ask(0, "MULTI", "FLUSHDB", "SET new 1", "SELECT 1", "RPUSH list c", "APPEND k s", "EXEC");

        _cluster.Ask(1, "KEYS *", "SELECT 1", "LRANGE list 0 -1", "GET k").ShouldBe("new OK a b c ones");
        _cluster.Nodes.Cluster.CheckIdentical();
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void It_breaks_only_a_WATCH_in_its_own_database(int database, bool isBroken)
    {
        using var store = new TestStore();
        store.Send($"SELECT {database}\nSET k v\nWATCH k\n");

        store.SendAs(TestStore.Connect(id: 2), "FLUSHDB\n");

        store.Replica.Data.Flushes.HasDatabases.ShouldBeTrue();
        store.Send("MULTI\nECHO ran\nEXEC\n").Contains("ran", StringComparison.Ordinal).ShouldBe(!isBroken);
    }

    private void Fill(int database, int keys)
    {
        _cluster.Nodes.Cluster.Turn(_cluster[0].Replica, replica =>
        {
            for (var i = 0; i < keys; i++)
                replica.Writes.Set(new StorageKey(database, Encoding.ASCII.GetBytes($"k{i}")).ToArray(), "1"u8);
        });
        _cluster.Settle();
    }
}
