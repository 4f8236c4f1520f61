using System.Text;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Backups;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Administration;

/// <summary>Reads a copy of a replica in small pages, and replays it.</summary>
internal sealed class TestCopy(Replica replica)
{
    private readonly List<ReadOnlyMemory<byte>> _entries = [];
    private readonly List<ReadOnlyMemory<byte>> _changes = [];
    private CopyPage? _page;

    public bool HasCut => _page?.Cut is not null;

    /// <summary>Reads a page. Returns null, or the refusal.</summary>
    public string? Read(int bytes = 1 << 20)
    {
        _page = replica.Copies.Read(_page?.Ticket ?? 0, bytes, out var refusal);
        _entries.Add(_page?.Entries ?? default);
        _changes.AddRange(_page?.Changes ?? []);
        return refusal;
    }

    /// <summary>Ends the copy, checks that it has exactly what clients see now, and returns that.</summary>
    public Dictionary<string, (string Value, long ExpiresAtMs)> ShouldBeCurrent()
    {
        HasCut.ShouldBeTrue();
        replica.Copies.Close(_page!.Ticket);
        var (copied, live) = (new Collector(), new Collector());
        using var replay = new CopyReplay(copied, hashSeed: 3);
        foreach (var range in _entries.Concat(_changes).SelectMany(Split).GroupBy(r => r.Range, r => r.Bytes))
            replay.Steps(CopyCut.Decode(_page.Cut!.Encode()), range.Key, range).Sum().ShouldBePositive();
        for (var walk = new BackupWalk(replica.Data, live); !walk.IsOver;)
            walk.Step();
        copied.Entries.Except(live.Entries).ShouldBeEmpty();
        live.Entries.Except(copied.Entries).ShouldBeEmpty();
        return copied.Entries;
    }

    private static IEnumerable<(int Range, ReadOnlyMemory<byte> Bytes)> Split(ReadOnlyMemory<byte> block)
    {
        while (!block.IsEmpty)
        {
            var rest = block.Span;
            var read = EntryRecord.Read(ref rest, IncarnationId.None);
            var ranges = read.Kind == RecordKind.Flush
                ? Enumerable.Range(0, RangeSet.Ranges)
                : [Slot.Of(read.Key) / RangeSet.SlotsPerRange];
            var record = block[..^rest.Length];
            foreach (var range in ranges)
                yield return (range, record);
            block = block[record.Length..];
        }
    }

    private sealed class Collector : IEntryVisitor
    {
        public Dictionary<string, (string, long)> Entries { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Entries.Add(Encoding.Latin1.GetString(key), (Encoding.Latin1.GetString(entry.Value), entry.ExpiresAtMs));
    }
}
