using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;

namespace KvStore.Core.Tests.Collections;

/// <summary>The stored format of runs.</summary>
public sealed class MemberRunTests
{
    private const string HashValues = "05090000000000000004FF10016B1002000000066162630176066178630177";
    private const string ListDeletions = "07090000000000000004FF40016B0B0200000006616263030178";

    [Theory]
    [InlineData(KeyType.Hash, EntryKind.Value, HashValues, "Value abc=v, Value axc=w")]
    [InlineData(KeyType.List, EntryKind.Deleted, ListDeletions, "Deleted abc=, Deleted axc=")]
    public void A_run_has_its_stored_form(KeyType type, EntryKind kind, string stored, string members)
    {
        using var batch = new MemberBatch(type, kind, int.MaxValue);
        batch.Add("abc"u8, "v"u8);
        batch.Add("axc"u8, "w"u8);
        var run = new MemberRun(new StorageKey(0, "k"u8, type).ToArray(), new(new(9, new(1)), kind, 0, batch.RunAt(0)));
        var bytes = new byte[100];

        Convert.ToHexString(bytes, 0, EntryRecord.Of(run, default).Write(bytes, new(1))).ShouldBe(stored);
        Describe(Convert.FromHexString(stored)).ShouldBe(members);
    }

    [Theory]
    [InlineData(HashValues)]
    [InlineData(ListDeletions)]
    public void A_run_with_any_byte_changed_is_refused_or_can_be_read(string stored)
    {
        for (var change = 0; change < stored.Length / 2 * 256; change += 3)
        {
            var bytes = Convert.FromHexString(stored);
            bytes[change / 256] = (byte)change;
            if (Xunit.Record.Exception(() => EntryRecord.Validate(bytes, count: 1)) is { } refusal)
                refusal.ShouldBeOfType<FormatException>();
            else
                Describe(bytes).ShouldNotBeEmpty();
        }
    }

    private static string Describe(byte[] records)
    {
        var members = new List<string>();
        foreach (var record in new SingleRecords(records, new(1)))
        {
            var name = Encoding.ASCII.GetString(StorageKey.Parse(record.Key).Member);
            members.Add($"{record.Kind} {name}={Encoding.ASCII.GetString(record.Value)}");
        }
        return string.Join(", ", members);
    }
}
