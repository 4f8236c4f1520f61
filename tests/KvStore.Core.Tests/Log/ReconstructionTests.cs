using System.Text;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Log;

/// <summary>A log record of mutations, and peers that have the same entries in another order and encoding.</summary>
public sealed class ReconstructionTests
{
    private static readonly IncarnationId Origin = new(7);

    private readonly MemoryDisk _disk = Folder(new MutationsItem(new(Origin, 1, 3, Encode(Origin, 1, 2, 3))));

    private string Segment => _disk.DataFiles[0];

    [Fact]
    public void Any_flipped_bit_gives_the_original_or_nothing_and_one_in_a_key_or_value_gives_the_original()
    {
        var (peer, original) = (Peer(3, 1, 2), _disk.Read(Segment));
        var texts = Enumerable.Range(1, 3).SelectMany(static i => (string[])[$"key-{i}", $"value-{i}"])
            .SelectMany(text => Enumerable.Range(OffsetOf(original, text), text.Length)).ToHashSet();

        for (var bit = 8 * LogHeader.Size; bit < 8 * (texts.Max() + 1); bit++)
        {
            var (disk, bytes) = (_disk.Killed(), _disk.Read(Segment));
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            disk.Put(Segment, bytes);

            var isReconstructed = Reconstruct(disk, peer);

            disk.Read(Segment).ShouldBe(isReconstructed ? original : bytes);
            (isReconstructed || !texts.Contains(bit / 8)).ShouldBeTrue($"offset {bit / 8}");
        }
    }

    [Fact]
    public void Copies_from_two_peers_are_combined_and_a_damaged_copy_does_no_harm()
    {
        var (first, second, original) = (Peer(1, 2), Peer(3), _disk.Read(Segment));
        Overwrite(_disk, "value-1", "value-3");
        Overwrite(first, "value-2");

        Reconstruct(_disk, first).ShouldBeFalse();
        Reconstruct(_disk, first, second).ShouldBeTrue();

        _disk.Read(Segment).ShouldBe(original);
    }

    private bool Reconstruct(MemoryDisk disk, params MemoryDisk[] peers)
    {
        using var file = disk.Open(Segment);
        if (DamagedRecord.At(file, LogHeader.Size) is not { } record
            || RecordCandidates.Of(record) is not { } candidates)
            return false;
        foreach (var peer in peers)
        {
            using var search = new CopySearch(peer, new(TestLog.Replica), candidates.Prints(1_024), maxBytes: 1_024)
            {
                ClockLimit = HybridClock.Limit,
            };
            search.Step(int.MaxValue).ShouldBeTrue();
            if (candidates.Try(search.TakeCopies().Records.Span) is not { } original)
                continue;
            record.Overwrite(file, original);
            return true;
        }
        return false;
    }

    private static void Overwrite(MemoryDisk disk, params string[] texts)
    {
        var bytes = disk.Read(disk.DataFiles[0]);
        foreach (var text in texts)
            bytes.AsSpan(OffsetOf(bytes, text), text.Length).Clear();
        disk.Put(disk.DataFiles[0], bytes);
    }

    private static int OffsetOf(byte[] bytes, string text) => bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text));

    private static MemoryDisk Peer(params int[] keys) =>
        Folder(new EntriesItem(keys.Length, Encode(IncarnationId.None, keys)));

    private static MemoryDisk Folder(LogItem item)
    {
        var log = TestLog.Open(new MemoryDisk());
        log.Write(item);
        log.Sync();
        return log.Disk.Killed();
    }

    private static ReadOnlyMemory<byte> Encode(IncarnationId origin, params int[] keys)
    {
        var records = new RecordBuffer();
        foreach (var i in keys)
        {
            var (key, value) = (Encoding.ASCII.GetBytes($"key-{i}"), Encoding.ASCII.GetBytes($"value-{i}"));
            var replaced = origin == Origin ? new VersionStamp(1, Origin) : VersionStamp.None;
            var version = new VersionStamp((ulong)(100 + i), Origin);
            records.Add(new EntryRecord(RecordKind.Value, version, replaced, 0, key, value), origin);
        }
        return records.Take();
    }
}
