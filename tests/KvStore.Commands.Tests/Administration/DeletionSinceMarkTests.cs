using System.Buffers;
using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Values;

namespace KvStore.Commands.Tests.Administration;

/// <summary>KVDATA PUBLISH after the tombstones that followed its mark have been collected.</summary>
public sealed class DeletionSinceMarkTests : IDisposable
{
    private const string Published = "*2 ";
    private const string Kept = "$-1";
    private const string InDoubt = "-ERR this node cannot tell whether a client has deleted the key";

    private static readonly string ManyMembers = string.Join(' ', Enumerable.Range(0, 2_000));

    private TestGroups _groups = TestGroups.OfDefaultGroup("n1", "n2", "n3");
    private string _marks = "";

    public void Dispose() => _groups.Dispose();

    [Theory]
    [InlineData("SET k v", "DEL k")]
    [InlineData("SET k v", "RENAME k elsewhere")]
    [InlineData("SET k v", "PEXPIRE k 100")]
    [InlineData("SET k v", "FLUSHDB")]
    [InlineData("SET k v", "FLUSHALL")]
    [InlineData("PING", "SET k v PX 100")]
    [InlineData("HSET k e v f v", "HDEL k f")]
    [InlineData("HSET k e v f v", "PEXPIRE k 100")]
    [InlineData("HSET k e v f v", "HPEXPIRE k 100 FIELDS 1 f")]
    [InlineData("SADD k kept MANY", "SREM k 7")]
    [InlineData("SADD k MANY", "SREM k MANY")]
    [InlineData("RPUSH k a b", "LPOP k")]
    public void A_deletion_counts_after_its_tombstone_is_gone_and_the_leader_has_changed(string fill, string deletion)
    {
        Ask("n1", "SELECT 1", "SET k v");
        Ask("n1", fill.Replace("MANY", ManyMembers, StringComparison.Ordinal));
        Mark("n1");
        Ask("n1", deletion.Replace("MANY", ManyMembers, StringComparison.Ordinal));
        Collect();

        Publish("n2", "k").ShouldBe(Kept);
        Crash("n1");
        Publish("n2", "k").ShouldBe(Kept);
        Publish("n2", "untouched").ShouldStartWith(deletion is "FLUSHALL" or "FLUSHDB" ? Kept : Published);
    }

    [Theory]
    [InlineData("UNCHANGED")]
    [InlineData("ABSENT UNCHANGED")]
    [InlineData("UNCOLLECTED")]
    public void Only_a_deletion_after_the_mark_protects_its_key(string condition)
    {
        Ask("n1", "MSET before v after v", "DEL before");
        Mark("n1");
        Ask("n1", "DEL after");
        Collect();

        Publish("n2", "after", condition).ShouldBe(Kept);
        Publish("n2", "before", condition).ShouldStartWith(Published);
    }

    [Fact]
    public void The_conditions_differ_in_the_stored_keys_that_they_keep()
    {
        Ask("n1", "SET old v");
        Mark("n1");
        Ask("n1", "SET new v");

        Publish("n1", "old", "ABSENT UNCHANGED").ShouldBe(Kept);
        Publish("n1", "new", "UNCOLLECTED").ShouldStartWith(Published);
        Ask("n1", $"KVDATA PUBLISH k COMMANDS {Commands("k")} ABSENT UNCHANGED").ShouldStartWith("-ERR syntax");
    }

    [Fact]
    public void After_a_restart_an_earlier_mark_is_refused_and_a_new_one_works()
    {
        Use(TestGroups.OfDefaultGroup("n1"));
        Ask("n1", "SET k v");
        Mark("n1");
        Ask("n1", "DEL k");
        Collect();

        var replica = _groups.Cluster["n1"];
        // Otherwise the log would bring the tombstone back.
        do
            _groups.Net.StepSnapshot(replica);
        while (_groups.Net.IsSnapshotting(replica));
        _groups.Run(1_000);
        _groups.Net.Kill(replica);
        _groups.Add(_groups.Net.Join(_groups.Net.StartAgain(replica.Incarnation)));
        _groups.Run(5_000);

        Publish("n1", "k").ShouldStartWith(InDoubt);
        Mark("n1");
        Publish("n1", "k").ShouldStartWith(Published);
    }

    [Fact]
    public void A_node_that_was_loaded_after_the_collection_does_not_publish_the_key()
    {
        Ask("n1", "SET k v");
        Mark("n1");
        Ask("n1", "DEL k");
        Collect();
        _groups.Start("n4", "g1");
        _groups.Run(5_000);

        Ask("n4", "CONSISTENCY one", $"KVDATA PUBLISH k COMMANDS {Commands("k")} UNCHANGED {_marks}")
            .ShouldContain(InDoubt);
    }

    [Fact]
    public void A_group_does_not_publish_into_slots_that_it_has_got_since_the_mark()
    {
        Use(new TestGroups());
        var (staying, moving) = (_groups.KeyOf("g1"), _groups.KeyOf("g2"));
        Ask("g1-1", $"SET {moving} v");
        Mark("g1-1");
        Ask("g1-1", $"DEL {moving}");

        _groups.Rebalance("g2");

        Publish("g1-1", moving).ShouldStartWith(InDoubt);
        Publish("g1-1", staying).ShouldStartWith(Published);
        Mark("g1-1");
        Publish("g1-1", moving).ShouldStartWith(Published);
    }

    private static string Commands(string key)
    {
        var bytes = new ArrayBufferWriter<byte>();
        StagedCommands.WriteCount(bytes, 3);
        foreach (var word in (string[])["SET", key, "restored"])
            StagedCommands.WriteWord(bytes, Encoding.ASCII.GetBytes(word));
        return Encoding.Latin1.GetString(bytes.WrittenSpan);
    }

    private void Use(TestGroups groups)
    {
        _groups.Dispose();
        _groups = groups;
    }

    // Each on a connection of its own, as kv sends the mark and the keys.
    private string Ask(string node, params string[] commands) => _groups.Connect(node).Resp(commands);

    private void Mark(string node) =>
        _marks = string.Join(' ', Ask(node, "KVDATA MARK").Split(' ').Where(static word => word.Contains('=')));

    private string Publish(string node, string key, string condition = "UNCHANGED") =>
        Ask(node, $"KVDATA PUBLISH {key} COMMANDS {Commands(key)} {condition} {_marks}");

    private void Collect()
    {
        _groups.Run(1_000);
        _groups.RunUntil(() => _groups.Hosts.All(static host => host.Replica.Data.Tombstones == 0));
    }

    private void Crash(string node)
    {
        _groups.Net.Kill(_groups.Cluster[node]);
        _groups.RunUntil(() => _groups.Hosts.Any(static host => host.Replica.Leadership.IsLeading));
        _groups.Run(1_000);
    }
}
