using System.Text;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Tracking;
using KvStore.Core;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Keys;

/// <summary>Features that work on keys of any type, with each type of collection.</summary>
public sealed class EveryTypeTests : IDisposable
{
    // Commands that add member {1}, which is a number, to key {0}, and that read the whole key.
    private static readonly Dictionary<string, (string Add, string Read)> Samples = new(StringComparer.Ordinal)
    {
        ["hash"] = ("HSET {0} {1} v", "HVALS {0}"),
        ["set"] = ("SADD {0} {1}", "SMEMBERS {0}"),
        ["zset"] = ("ZADD {0} {1} m{1}", "ZRANGE {0} 0 -1 WITHSCORES"),
        ["list"] = ("RPUSH {0} {1}", "LRANGE {0} 0 -1"),
        ["stream"] = ("XADD {0} {1}-1 f v", "XRANGE {0} - +"),
    };

    private readonly TestStore _store = new();

    public static TheoryData<string> Types => [.. Samples.Keys];

    public void Dispose() => _store.Dispose();

    // A JSON document has no members to add; see JsonStorageTests.
    [Fact]
    public void Every_type_of_collection_has_a_sample() =>
        Samples.Count.ShouldBe(Enum.GetValues<KeyType>().Count(static type =>
            type is not (KeyType.Json or KeyType.Module) && type.ForClients().IsCollection()));

    [Theory]
    [MemberData(nameof(Types))]
    public void TYPE_and_SCAN_name_the_type(string type)
    {
        foreach (var other in Samples.Keys)
            _store.Send(Add(other, other, 1, 2));
        _store.Send($"TYPE {type}\nDBSIZE\n").ShouldBe($"{type}\n{Samples.Count}\n");
        Call(_store, "SCAN", "0", "COUNT", "1000", "TYPE", type).Texts.ShouldBe(["0", type]);
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void An_expired_key_leaves_neither_members_nor_its_deadline_to_the_next_one(string type)
    {
        _store.Send(Add(type, "k", 1, 2) + "PEXPIRE k 100\n" + Add(type, "k", 3));
        _store.Send("PTTL k\n").ShouldBe("100\n");
        _store.Replica.Advance(TestStore.StartMs + 101);
        _store.Send("EXISTS k\n" + Read(type, "k")).ShouldBe("0\n\n");

        _store.Send(Add(type, "k", 1) + Add(type, "fresh", 1));
        _store.Send("PTTL k\n" + Read(type, "k")).ShouldBe("-1\n" + _store.Send(Read(type, "fresh")));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void COPY_RENAME_and_MOVE_carry_members_and_deadline_and_replace_any_type(string type)
    {
        foreach (var other in Samples.Keys)
        {
            _store.Send("FLUSHALL\nSELECT 0\n" + Add(type, "k", 1, 2, 3) + "PEXPIRE k 100\n");
            _store.Send(Add(other, "copy", 8, 9) + Add(other, "renamed", 8, 9));
            var expected = _store.Send(Read(type, "k"));

            _store.Send("COPY k copy REPLACE\nRENAME copy renamed\nMOVE renamed 1\nDBSIZE\nSELECT 1\nPTTL renamed\n")
                .ShouldBe("1\nOK\n1\n1\nOK\n100\n");
            _store.Send(Read(type, "renamed")).ShouldBe(expected);
        }
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void MEMORY_USAGE_counts_the_members(string type)
    {
        _store.Send(Add(type, "small", 1) + Add(type, "large", [.. Enumerable.Range(1, 100)]));
        long Usage(string key) => long.Parse(Call(_store, "MEMORY", "USAGE", key).Text!);
        (Usage("large") - Usage("small")).ShouldBeInRange(99 * 4, 99 * 64);
    }

    [Theory]
    [InlineData("hash", "hash-max-ziplist-entries", "listpack", "hashtable")]
    [InlineData("set", "set-max-intset-entries", "intset", "listpack")]
    [InlineData("list", "list-max-listpack-size", "listpack", "quicklist")]
    [InlineData("zset", "zset-max-listpack-entries", "listpack", "skiplist")]
    [InlineData("zset", "zset-max-ziplist-value", "listpack", "skiplist")]
    public void OBJECT_ENCODING_follows_the_settings(string type, string setting, string small, string large)
    {
        _store.Send(Add(type, "k", 1, 2));
        _store.Send($"CONFIG SET {setting} 2\nOBJECT ENCODING k\nCONFIG SET {setting} 1\nOBJECT ENCODING k\n")
            .ShouldBe($"OK\n{small}\nOK\n{large}\n");
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Eviction_removes_whole_keys(string type)
    {
        using var store = new TestStore(settings: new ReplicaSettings { Eviction = EvictionPolicy.AllKeysLru });
        var keys = Enumerable.Range(10, 20).Select(static i => $"k{i}").ToList();
        var empty = store.Replica.Data.MemoryBytes;
        keys.ForEach(key => store.Send(Add(type, key, [.. Enumerable.Range(1, 20)])));
        var whole = store.Send(Read(type, keys[0]));

        store.Replica.Administration.ChangeMemoryLimit(
            (empty + store.Replica.Data.MemoryBytes) / 2, EvictionPolicy.AllKeysLru);
        store.Send("SET other v\n").ShouldBe("OK\n");

        keys.Select(key => store.Send(Read(type, key))).Distinct(StringComparer.Ordinal)
            .ShouldBe([whole, "\n"], ignoreOrder: true);
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_write_invalidates_a_cached_read_and_breaks_a_watch(string type)
    {
        _store.Send(Add(type, "k", 1) + "HELLO 3\r\nCLIENT TRACKING ON\r\nWATCH k\r\n");
        _store.Resp(Read(type, "k").TrimEnd().Split(' '));

        _store.SendAs(TestStore.Connect(4), Add(type, "k", 2));

        ((TestPushes)_store.Session.Pushes!).Take().ShouldBe(TrackingFixture.Invalidate("k"));
        _store.Send("MULTI\r\nPING\r\nEXEC\r\n").ShouldEndWith("_\r\n");
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Commands_transactions_and_scripts_through_a_follower_reach_every_node(string type)
    {
        using var nodes = new TestNodes();
        var script = $"EVAL \"{Add(type, "$1", 3).TrimEnd()}\" 1 k\n";
        nodes.Send(nodes.Follower, $"{Add(type, "k", 1)}MULTI\n{Add(type, "k", 2)}EXEC\n{script}");
        nodes.Cluster.Run(500);

        _store.Send(Add(type, "k", 1, 2, 3));
        foreach (var node in (TestStore[])[nodes.Leader, nodes.Follower, nodes.Other])
            nodes.Send(node, Read(type, "k")).ShouldBe(_store.Send(Read(type, "k")));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void An_export_replaces_a_key_of_another_type_and_can_be_imported_twice(string type)
    {
        _store.Send(Add(type, "k", 1, 2, 3) + "PEXPIRE k 100\n");
        foreach (var other in Samples.Keys.Where(other => other != type))
        {
            using var target = new TestStore();
            target.Send(Add(other, "k", 8, 9));
            Import(target);
            Import(target);
            target.Send("PTTL k\n" + Read(type, "k")).ShouldBe("100\n" + _store.Send(Read(type, "k")));
        }
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void An_import_of_newer_entries_replaces_a_key_of_another_type_only_if_that_is_older(string type)
    {
        _store.Replica.Advance(TestStore.StartMs + 10);
        _store.Send(Add(type, "older", 1, 2, 3) + Add(type, "later", 1, 2, 3));
        foreach (var other in Samples.Keys.Where(other => other != type))
        {
            using var target = new TestStore();
            target.Send(Add(other, "older", 8, 9));
            target.Replica.Advance(TestStore.StartMs + 20);
            target.Send(Add(other, "later", 8, 9));
            Import(target, onlyNewer: true);
            target.Send("TYPE later\n" + Read(type, "older")).ShouldBe($"{other}\n{_store.Send(Read(type, "older"))}");
        }
    }

    [Fact]
    public void An_export_leaves_out_the_members_of_a_type_that_lost_a_conflict()
    {
        _store.Replica.Writes.Set(new StorageKey(0, "k"u8, KeyType.Set, "m"u8).ToArray(), []);
        _store.Replica.Writes.Set(new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray(), []);
        using var target = new TestStore();
        Import(target);
        (target.Send("TYPE k\n"), target.Replica.Data.EntryCount).ShouldBe(("set\n", 1));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void An_import_merges_with_members_that_were_added_later(string type)
    {
        using var target = new TestStore();
        _store.Send(Add(type, "k", 1, 2));
        Import(target);
        target.Send(Add(type, "k", 3));
        Import(target);
        target.Send(Add(type, "k", 4));

        _store.Send(Add(type, "k", 3, 4));
        target.Send(Read(type, "k")).ShouldBe(_store.Send(Read(type, "k")));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Only_hashes_are_exported_for_an_earlier_backup_format(string type)
    {
        _store.Send(Add(type, "k", 1));
        Call(_store, "KVDATA", "EXPORT", "0").IsError.ShouldBe(type != "hash");
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_transaction_completes_a_command_that_outgrows_its_message(string type)
    {
        using var nodes = new TestNodes(new ReplicaSettings { MessageBytes = 500, LongestMessageBytes = 2_000 });
        nodes.Send(nodes.Leader, Add(type, "k", [.. Enumerable.Range(1, 200)]));
        var expected = nodes.Send(nodes.Leader, Read(type, "k"));

        nodes.Lines(nodes.Leader, "MULTI", "RENAME k renamed", "EXEC").ShouldBe("OK QUEUED OK");

        nodes.Cluster.Run(500);
        nodes.Send(nodes.Other, "EXISTS k\n" + Read(type, "renamed")).ShouldBe("0\n" + expected);
    }

    private static string Add(string type, string key, params int[] members) =>
        string.Concat(members.Select(member => string.Format(null, Samples[type].Add, key, member) + "\n"));

    private static string Read(string type, string key) => string.Format(null, Samples[type].Read, key) + "\n";

    private static RespValue Call(TestStore store, params string[] arguments) =>
        RespValue.Read(new StringReader(store.Resp(arguments)));

    private void Import(TestStore target, bool onlyNewer = false)
    {
        target.ServerInfo.Data.Target = target.Replica;
        var page = Call(_store, "KVDATA", "EXPORT", "0", "FORMAT", "3").Items!;
        page[0].Text.ShouldBe("0");
        for (ReadOnlySpan<byte> records = Encoding.Latin1.GetBytes(page[1].Text!); !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            var (name, value) = (Encoding.Latin1.GetString(record.Key), Encoding.Latin1.GetString(record.Value));
            var (clock, incarnation) = record.Version;
            string[] newer = onlyNewer ? ["NEWER", $"{clock}", $"{incarnation.Value}"] : [];
            Call(target, ["KVDATA", "IMPORT", name, value, $"{record.ExpiresAtMs}", .. newer]).IsError.ShouldBeFalse();
        }
    }
}
