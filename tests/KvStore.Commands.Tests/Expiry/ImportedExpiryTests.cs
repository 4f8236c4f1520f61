using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Tests.Expiry;

/// <summary>The deadlines of entries that <c>kv restore</c> writes over live keys.</summary>
public sealed class ImportedExpiryTests : IDisposable
{
    private static readonly string Field =
        Encoding.Latin1.GetString(new StorageKey(0, "h"u8, KeyType.Hash, "f"u8).ToArray());

    private readonly TestStore _store = new();

    public ImportedExpiryTests() => _store.ServerInfo.Data.Target = _store.Replica;

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(0, -1)]
    [InlineData(90_000, 90_000)]
    [InlineData(30_000, 60_000)]
    public void A_merged_field_lives_at_least_as_long_as_in_the_backup(long inBackupMs, long leftMs)
    {
        _store.Send("HSET h f 1 g 1\nEXPIRE h 60\n");
        _store.Resp("KVDATA", "IMPORT", Field, "1", Deadline(inBackupMs)).ShouldBe("+OK\r\n");
        _store.Send("PTTL h\n").ShouldBe($"{leftMs}\n");
    }

    [Fact]
    public void Newer_writes_a_value_over_an_older_one_that_was_renewed_later()
    {
        _store.Send("SET k old\nSET other 1\nEXPIRE k 60\n");
        ImportNewer("k", 0, VersionOf("other")).ShouldBe(":1\r\n");
        _store.Send("GET k\nPTTL k\n").ShouldEndWith("\n60000\n");
        _store.Resp("GET", "k").ShouldBe("$1\r\nv\r\n");
    }

    [Theory]
    [InlineData(0, 0, -1)]
    [InlineData(9_000, 0, 9_000)]
    [InlineData(9_000, 2_000, 7_000)]
    public void Newer_imports_a_renewal_of_the_same_value_once(long inBackupMs, long passedMs, long leftMs)
    {
        _store.Send("SET k v PX 1000\n");
        var version = VersionOf("k");
        _store.Replica.Advance(TestStore.StartMs + passedMs);
        ImportNewer("k", inBackupMs, version).ShouldBe(":1\r\n");
        _store.Send("PTTL k\n").ShouldBe($"{leftMs}\n");
        ImportNewer("k", inBackupMs, version).ShouldBe(":0\r\n");
    }

    [Fact]
    public void Newer_keeps_the_renewal_that_the_node_has_for_the_same_value()
    {
        _store.Send("SET k v PX 1000\n");
        var version = VersionOf("k");
        _store.Send("PEXPIRE k 5000\n");
        ImportNewer("k", 0, version).ShouldBe(":0\r\n");
        _store.Send("PTTL k\n").ShouldBe("5000\n");
    }

    [Theory]
    [InlineData("HPERSIST h", -1, false)]
    [InlineData("HPERSIST h", -1, true)]
    [InlineData("HPEXPIRE h 60000", 60_000, false)]
    [InlineData("HPEXPIRE h 60000", 60_000, true)]
    public void Newer_keeps_the_later_renewal_of_a_field(string renewal, long leftMs, bool isSameValue)
    {
        _store.Send($"HSETEX h PX 1000 FIELDS 1 f old\nSET other 1\n{renewal} FIELDS 1 f\n");
        var name = ExpiringField.Join(Encoding.Latin1.GetBytes(Field), TestStore.StartMs + 1_000);
        ImportNewer(Encoding.Latin1.GetString(name), 90_000, VersionOf(isSameValue ? Field : "other"))
            .ShouldBe(":1\r\n");
        _store.Resp("HPTTL", "h", "FIELDS", "1", "f").ShouldBe($"*1\r\n:{leftMs}\r\n");
        _store.Send("PTTL h\n").ShouldBe("90000\n");
    }

    private static string Deadline(long afterMs) => afterMs == 0 ? "0" : $"{TestStore.StartMs + afterMs}";

    private VersionStamp VersionOf(string key) => _store.Replica.Data.NewestVersion(Encoding.Latin1.GetBytes(key));

    private string ImportNewer(string name, long afterMs, VersionStamp version) => _store.Resp(
        "KVDATA", "IMPORT", name, "v", Deadline(afterMs), "NEWER", $"{version.Clock}", $"{version.Incarnation.Value}");
}
