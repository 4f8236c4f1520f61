using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.LogItems;

/// <summary>Keys from before storage keys. Each character of a name is one byte.</summary>
public sealed class FirstFormatTests
{
    private const string LikeExpiry = "\u00ff\u00f0\u0001kx";
    private const string LikeDocument = "\u00ff\u0070\u0001k$";
    private const string LikeSetMember = "\u00ff\u0020\u0001km";

    [Theory]
    [InlineData("\u00ff", "\u00ff\0\u00ff")]
    [InlineData("\u00ff\u00feabc", "\u00ff\0\u00ff\u00feabc")]
    [InlineData("\u00ff\0a", "\u00ff\0\u00ff\0a")]
    [InlineData("\u00ff\0\u00ffa", "\u00ff\0\u00ffa")]
    [InlineData("\u00ff\u0001k", "\u00ff\u0001k")]
    [InlineData("plain", "plain")]
    public void Recovery_converts_a_name_in_format_2_only_if_it_is_no_storage_key(string written, string expected)
    {
        var origin = new IncarnationId(9);
        foreach (var item in (LogItem[])[
            new EntriesItem(1, Record(written, IncarnationId.None)),
            new MutationsItem(new Mutations(origin, 1, 1, Record(written, origin)))])
        {
            using var replica = new Replica(new ReplicaSettings(), new(1), hashSeed: 1, "n1");
            replica.Persistence.Restore(FirstFormat.Convert(item, format: 2));
            (replica.Data.Live.TryGet(Encoding.Latin1.GetBytes(expected), out _), replica.Data.Count)
                .ShouldBe((true, 1));
        }
    }

    [Theory]
    [InlineData(KeyType.Chunks)]
    [InlineData(KeyType.Json)]
    public void A_name_of_a_later_type_is_a_key_in_a_backup_of_format_3(KeyType type)
    {
        var like = new StorageKey(0, "k"u8, type, [0, 0, 0, 1]).ToArray();
        byte[] buffer = [];

        var name = BackupKeys.StorageKeyOf(like, new BackupKeys(3).Encoded, ref buffer);

        name.ToArray().ShouldBe(new StorageKey(0, like).ToArray());
    }

    [Theory]
    [InlineData(2, LikeExpiry, "\u00ff\0" + LikeExpiry)]
    [InlineData(2, "\u00ff\u0001k", "\u00ff\u0001k")]
    [InlineData(3, LikeExpiry, LikeExpiry)]
    [InlineData(2, LikeSetMember, "\u00ff\0" + LikeSetMember)]
    [InlineData(3, LikeSetMember, "\u00ff\0" + LikeSetMember)]
    [InlineData(4, LikeSetMember, LikeSetMember)]
    [InlineData(6, LikeDocument, "\u00ff\0" + LikeDocument)]
    [InlineData(7, LikeDocument, LikeDocument)]
    public void A_name_of_a_kind_that_its_format_lacks_is_a_plain_key(int format, string written, string expected)
    {
        var bytes = new ByteWriter();
        LogItemCodec.Write(bytes, new EntriesItem(1, Record(written, IncarnationId.None)));
        var sink = new LastItem();
        sink.Apply(bytes.Bytes.ToArray(), format);
        sink.Item.ShouldBeOfType<EntriesItem>().Records.ToArray().ShouldBe(Record(expected, IncarnationId.None));
    }

    [Fact]
    public void A_backup_contains_no_expiry_entries()
    {
        byte[] buffer = [];
        var name = BackupKeys.StorageKeyOf(Encoding.Latin1.GetBytes(LikeExpiry), KeyEncoding.Encoded, ref buffer);
        Encoding.Latin1.GetString(name).ShouldBe("\u00ff\0" + LikeExpiry);
    }

    private static byte[] Record(string name, IncarnationId origin)
    {
        var record = new EntryRecord(
            RecordKind.Value, new VersionStamp(5, new(9)), default, 0, Encoding.Latin1.GetBytes(name), "v"u8);
        var bytes = new byte[EntryRecord.MaxSize(name.Length, 1)];
        return bytes[..record.Write(bytes, origin)];
    }

    private sealed class LastItem : LogItemSink
    {
        public LogItem? Item { get; private set; }

        public override void Apply(LogItem item) => Item = item;
    }
}
