using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Administration;

/// <summary>Walks over a store in which one entry may have 8,000 bytes, and imports each entry into another.</summary>
public sealed class BackupWalkTests : IEntryVisitor, IDisposable
{
    private readonly TestStore _source = new(settings: new ReplicaSettings { LongestBytes = (100, 8_000) });
    private readonly TestStore _target = new();
    private readonly HashSet<KeyType> _types = [];

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Theory]
    [InlineData("SET k plain", "SETRANGE k 7000 x")]
    [InlineData("SETRANGE k 7000 x", "SET k plain")]
    public void A_string_that_changes_form_at_any_step_is_backed_up_as_it_was_before_or_after(string was, string change)
    {
        var range = Slot.Of("k"u8) / Keyspace.SlotsPerPartition;
        for (var (changeAt, steps) = (0, 1); changeAt < steps; changeAt++)
        {
            _target.Send("FLUSHALL\n");
            _source.Send($"FLUSHALL\nHSET {{k}}h a 1 b 2 c 3 d 4\n{was}\n");
            var before = _source.Resp("GET", "k");
            var walk = new BackupWalk(_source.Replica.Data, this, range);
            for (steps = 0; !walk.IsOver; steps++)
            {
                _source.Send(steps == changeAt ? change + "\n" : "");
                walk.Step();
            }

            _target.Resp("GET", "k").ShouldBeOneOf(before, _source.Resp("GET", "k"));
        }
    }

    [Theory]
    [InlineData(1_500)]
    [InlineData(7_999)]
    [InlineData(50_000)]
    public void A_chunked_string_keeps_its_base(int at)
    {
        _source.Send("SET k base\n");
        _source.Replica.Writes.Set(new StorageKey(0, "k"u8, KeyType.Chunks, [0, 0, 0, 2]).ToArray(), "chunk"u8);
        _source.Send($"SETRANGE k {at} x\nPEXPIRE k 100\n");

        for (var walk = new BackupWalk(_source.Replica.Data, this); !walk.IsOver;)
            walk.Step();

        _types.ShouldBe([KeyType.Chunks]);
        _target.Resp("GET", "k").ShouldBe(_source.Resp("GET", "k"));
        _target.Send("GETRANGE k 0 3\nPTTL k\n").ShouldBe("base\n100\n");
    }

    [Theory]
    [InlineData("\0\0\0", 1)]
    [InlineData("\0\u0008\0\0", 1)]
    [InlineData("\u00ff\0\0\0", 1)]
    [InlineData("\0\0\0\0", 1)]
    [InlineData("\0\0\0\0", Chunks.Bytes + 1)]
    public void A_malformed_part_is_not_imported(string number, int bytes) =>
        _target.Resp("KVDATA", "IMPORT", "\u00ff\u0060\u0001k" + number, new string('v', bytes), "0")
            .ShouldBe("-ERR the part of a chunked string is malformed\r\n");

    [Theory]
    [InlineData(0, 3, true)]
    [InlineData(0, 4, false)]
    [InlineData(300_000, 0, false)]
    public void The_rest_of_a_string_is_kept_for_a_few_backups_and_minutes(int idleMs, int otherBackups, bool isKept)
    {
        _source.Serve();
        _source.Resp("APPEND", "k", new string('v', 20_000));
        var cursor = SuspendWithinString();
        for (var i = 0; i < otherBackups; i++)
            SuspendWithinString();
        for (var ms = 100; ms <= idleMs; ms += 100)
        {
            _source.Replica.Advance(TestStore.StartMs + ms);
            _source.Replica.Tick();
        }

        _source.Resp("KVDATA", "EXPORT", cursor, "FORMAT", "4").ShouldStartWith(isKept ? "*3" : "-TRYAGAIN");
    }

    private string SuspendWithinString()
    {
        var walk = new BackupWalk(_source.Replica.Data, this);
        while (!walk.HasParts)
            walk.Step();
        return $"{walk.Suspend(_source.Replica.Copies)}";
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        _types.Add(StorageKey.Parse(key).Collection);
        _target.ServerInfo.Data.Target = _target.Replica;
        var (name, value) = (Encoding.Latin1.GetString(key), Encoding.Latin1.GetString(entry.Value));
        _target.Resp("KVDATA", "IMPORT", name, value, $"{entry.ExpiresAtMs}").ShouldBe("+OK\r\n");
    }
}
