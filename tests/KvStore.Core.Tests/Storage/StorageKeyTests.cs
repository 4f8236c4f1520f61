using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

public sealed class StorageKeyTests
{
    [Theory]
    [InlineData(KeyType.None, 0, "name", "")]
    [InlineData(KeyType.None, 0, "", "")]
    [InlineData(KeyType.None, 0, "\u00ff", "")]
    [InlineData(KeyType.None, 0, "\u00ff\u0010name", "")]
    [InlineData(KeyType.None, 15, "name", "")]
    [InlineData(KeyType.None, 3, "", "")]
    [InlineData(KeyType.Hash, 0, "user:1", "name")]
    [InlineData(KeyType.Hash, 7, "", "")]
    [InlineData(KeyType.Hash, 7, "\u00ff", "\u00ff")]
    public void What_was_written_is_read_again(KeyType kind, int database, string key, string field)
    {
        var read = StorageKey.Parse(Write(kind, database, key, field));

        read.Collection.ShouldBe(kind);
        read.Database.ShouldBe(database);
        Encoding.Latin1.GetString(read.Key).ShouldBe(key);
        Encoding.Latin1.GetString(read.Member).ShouldBe(field);
    }

    [Fact]
    public void A_long_key_keeps_its_length()
    {
        var key = new string('k', 70_000);

        var read = StorageKey.Parse(Write(KeyType.Hash, 1, key, "f"));

        read.Key.Length.ShouldBe(key.Length);
        read.Member.Length.ShouldBe(1);
    }

    [Fact]
    public void An_ordinary_key_is_its_own_name() =>
        Write(KeyType.None, 0, "name", "").ShouldBe("name"u8.ToArray());

    [Fact]
    public void The_stored_bytes_of_a_name_carry_its_type_and_database()
    {
        Write(KeyType.None, 3, "k", "").ShouldBe([0xFF, 0x03, (byte)'k']);
        Write(KeyType.Hash, 3, "k", "f").ShouldBe([0xFF, 0x13, 1, (byte)'k', (byte)'f']);
    }

    [Fact]
    public void A_string_has_no_members() =>
        Should.Throw<InvalidOperationException>(static () => Write(KeyType.String, 0, "k", "f"));

    [Theory]
    [InlineData("\u00ff")]
    [InlineData("\u00ff\u0010")]
    [InlineData("\u00ff\u0010\u0005abc")]
    [InlineData("\u00ff\u0010\u00ff\u00ff\u00ff\u00ff\u00ff")]
    [InlineData("\u00ff\u0020")]
    [InlineData("\u00ff\u0090x")]
    [InlineData("\u00ff\u00f0\u0001kf")]
    public void Bytes_that_nothing_writes_are_a_key_of_the_first_database(string name)
    {
        var read = StorageKey.Parse(Encoding.Latin1.GetBytes(name));

        read.Collection.ShouldBe(KeyType.None);
        read.Database.ShouldBe(0);
        Encoding.Latin1.GetString(read.Key).ShouldBe(name);
    }

    [Fact]
    public void A_field_lies_in_the_slot_of_its_hash()
    {
        var slot = Slot.Of("user:1"u8);

        Slot.Of(Write(KeyType.Hash, 0, "user:1", "name")).ShouldBe(slot);
        Slot.Of(Write(KeyType.None, 4, "user:1", "")).ShouldBe(slot);
    }

    private static byte[] Write(KeyType kind, int database, string key, string field) =>
        new StorageKey(database, Encoding.Latin1.GetBytes(key), kind, Encoding.Latin1.GetBytes(field)).ToArray();
}
