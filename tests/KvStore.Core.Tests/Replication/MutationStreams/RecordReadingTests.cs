using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.MutationStreams;

public sealed class RecordReadingTests
{
    private const ulong ClockLimit = 3;

    [Fact]
    public void Skipping_and_validating_agree_with_reading()
    {
        var random = new Random(TestSeed.Value);
        for (var i = 0; i < 2_000; i++)
        {
            var (kind, bytes) = ((RecordKind)random.Next(5), new byte[1_000]);
            var value = new byte[kind == RecordKind.Expired ? 8 : random.Next(256)];
            var written = new EntryRecord(kind, Stamp(), Stamp(), random.Next(4), new byte[random.Next(256)], value);
            bytes = bytes[..written.Write(bytes, new(1))];

            ReadOnlySpan<byte> afterRead = bytes, afterSkip = bytes;
            var read = EntryRecord.Read(ref afterRead, new(1));
            (read.Kind, read.Version, read.Replaced, read.ExpiresAtMs)
                .ShouldBe((kind, written.Version, written.Replaced, written.ExpiresAtMs));
            EntryRecord.Skip(ref afterSkip, out var key).ShouldBe(kind);
            (key == read.Key, afterRead.Length, afterSkip.Length).ShouldBe((true, 0, 0));
            if (read.WrittenClock < ClockLimit)
                EntryRecord.Validate(bytes, 1, ClockLimit);
            else
                Should.Throw<FormatException>(() => EntryRecord.Validate(bytes, 1, ClockLimit));
            Should.Throw<FormatException>(() => EntryRecord.Validate(bytes.AsSpan(0, random.Next(bytes.Length)), 1));
        }

        VersionStamp Stamp() => new((ulong)random.Next(4), new((ulong)random.Next(2)));
    }
}
