using System.Buffers;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Backup;

public sealed class BackupEncoderTests
{
    [Fact]
    public void Records_added_one_by_one_are_read_back_in_bounded_blocks()
    {
        var file = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(file, createdAtMs: 42);
        for (var i = 0; i < 1000; i++)
            encoder.Add(new(RecordKind.Value, VersionOf(i), default, i, BitConverter.GetBytes(i), new byte[1000]));
        encoder.Complete();
        (encoder.Entries, encoder.Length).ShouldBe((1000, file.WrittenCount));

        var decoder = new BackupDecoder(file.WrittenMemory);
        (decoder.Version, decoder.CreatedAtMs).ShouldBe((10u, 42));
        var next = 0;
        while (decoder.TryRead(out var records, out _))
        {
            records.Length.ShouldBeLessThan(BackupEncoder.BlockBytes + EntryRecord.MaxSize(4, 1000));
            for (var rest = records.Span; !rest.IsEmpty; next++)
            {
                var record = EntryRecord.Read(ref rest, IncarnationId.None);
                (BitConverter.ToInt32(record.Key), record.Version, record.ExpiresAtMs, record.Value.Length)
                    .ShouldBe((next, VersionOf(next), next, 1000));
            }
        }
        next.ShouldBe(1000);
    }

    [Fact]
    public void A_backup_that_was_not_completed_is_refused()
    {
        var file = new ArrayBufferWriter<byte>();
        _ = new BackupEncoder(file, createdAtMs: 42);
        Should.Throw<FormatException>(() => new BackupDecoder(file.WrittenMemory).TryRead(out _, out _))
            .Message.ShouldBe("is damaged at byte 24: the file is cut short");
    }

    private static VersionStamp VersionOf(int i) => new((ulong)i + 1, new(7));
}
