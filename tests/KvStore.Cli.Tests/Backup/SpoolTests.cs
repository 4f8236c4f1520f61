using KvStore.Backup;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Cli.Tests.Backup;

public sealed class SpoolTests
{
    [Fact]
    public void A_flush_among_the_changes_of_a_copy_goes_to_every_range()
    {
        var bytes = new byte[EntryRecord.MaxSize(0, 0)];
        var length = EntryRecord.Of(new FlushBound(new(1, new(2)), Database: 3)).Write(bytes, IncarnationId.None);
        using var spool = new Spool(Path.GetTempPath()) { BufferBytes = int.MaxValue };

        spool.Add(bytes.AsMemory(0, length));

        Enumerable.Range(0, RangeSet.Ranges).Select(range => spool.Read(range).Blocks.Single().Length)
            .ShouldAllBe(found => found == length);
    }
}
