using KvStore.Core.Backup;
using KvStore.Core.Binary;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

public sealed class DatabaseNameTests
{
    [Theory]
    [InlineData(15, KeyType.None, "FF0F6B")]
    [InlineData(15, KeyType.Hash, "FF1F016B6D")]
    [InlineData(16, KeyType.None, "FFD001006B")]
    [InlineData(1023, KeyType.Hash, "FFD03F1F016B6D")]
    public void A_name_has_these_bytes(int database, KeyType type, string bytes) =>
        Convert.ToHexString(new StorageKey(database, "k"u8, type, type == KeyType.None ? [] : "m"u8).ToArray())
            .ShouldBe(bytes);

    [Fact]
    public void Every_name_of_every_database_is_distinct_and_is_read_back()
    {
        HashSet<string> seen = [];
        byte[][] keys = [[], [0x6B], [0xFF], [0xFF, 0xD0, 0x01, 0x00], [0xD0, 0x01]];
        KeyType[] types = [KeyType.None, KeyType.Hash, KeyType.Module, KeyTypes.FieldDeadline, KeyTypes.Expiry];
        for (var database = 0; database < StorageKey.MaxDatabases; database++)
        {
            foreach (var (key, type) in keys.SelectMany(key => types.Select(type => (key, type))))
            {
                var name = new StorageKey(database, key, type, type == KeyType.None ? [] : "x"u8).ToArray();
                var parsed = StorageKey.Parse(name);

                (parsed.Database, parsed.Collection, parsed.Key.SequenceEqual(key)).ShouldBe((database, type, true));
                seen.Add(Convert.ToHexString(name)).ShouldBeTrue();
                (BackupFormat.VersionNeededBy(name) == 9)
                    .ShouldBe(database > 15 || type == KeyType.Module);
            }
        }
    }

    [Theory]
    [InlineData("FFD000006B")]
    [InlineData("FFD040006B")]
    [InlineData("FFD001D001006B")]
    [InlineData("FFD001")]
    public void A_name_that_no_encoder_makes_is_a_key_of_database_0(string bytes)
    {
        var parsed = StorageKey.Parse(Convert.FromHexString(bytes));

        (parsed.Database, Convert.ToHexString(parsed.Key)).ShouldBe((0, bytes));
    }

    [Theory]
    [InlineData("10")]
    [InlineData("FF0F00")]
    [InlineData("FF0004")]
    public void A_number_in_the_wrong_form_or_out_of_range_is_malformed(string bytes) =>
        Should.Throw<FormatException>(() =>
        {
            var from = new ByteReader(Convert.FromHexString(bytes), "item");
            from.Database();
        });
}
