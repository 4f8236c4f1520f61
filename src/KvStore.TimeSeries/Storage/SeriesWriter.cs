using System.Runtime.InteropServices;
using KvStore.Commands.Views;

namespace KvStore.TimeSeries.Storage;

/// <summary>Writes the samples of an existing series. It adds only to the chunks of this node's incarnation.</summary>
internal readonly ref struct SeriesWriter(ICollections collections, ReadOnlySpan<byte> key, ulong writer)
{
    // An addition creates at most one chunk, so retention catches up.
    private const int ExpiredPerWrite = 4;

    private readonly ReadOnlySpan<byte> _key = key;

    public Lanes Lanes => new(collections.Members(_key));

    /// <summary>Adds a sample after the last one.</summary>
    /// <param name="lanes">The current members.</param>
    /// <param name="tail">Their end, for this writer.</param>
    /// <param name="sample">The sample.</param>
    public void Append(in Lanes lanes, in Tail tail, Sample sample)
    {
        Span<byte> name = stackalloc byte[Chunk.NameBytes];
        var builder = new ChunkBuilder(stackalloc byte[Chunk.MaxBytes]);
        var own = tail.OwnRank < 0 ? default : lanes.At(tail.OwnRank);
        if (!own.IsWhole || !ChunkBuilder.HasRoom(own.Value))
        {
            // A good guess of its span saves the chunk from changing lanes.
            var gap = tail.Last.Exists ? Math.Min(sample.Time - tail.Last.Time, long.MaxValue / 8) : 0;
            builder.Add(sample);
            var lane = Chunk.LaneFor(Math.Max(tail.Span, gap * 8));
            collections.Set(_key, Chunk.WriteName(name, lane, sample.Time, writer), builder.Value);
            return;
        }
        var (first, oldLane, fits) = (own.First, own.Lane, sample.Time <= own.Bound);
        builder.Continue(own.Value);
        builder.Add(sample);
        var newLane = fits ? oldLane : Chunk.LaneFor(sample.Time - first);
        collections.Set(_key, Chunk.WriteName(name, newLane, first, writer), builder.Value);
        if (!fits)
            collections.Delete(_key, Chunk.WriteName(name, oldLane, first, writer));
        else if (!tail.HasRules)
            lanes.Members.SetBookmark(tail.OwnRank);
    }

    /// <summary>Adds or replaces a sample anywhere.</summary>
    public void Put(Sample sample)
    {
        var lanes = Lanes;
        var before = lanes.Nearest(0, sample.Time, isReverse: true);
        var exists = before?.Sample.Time == sample.Time;
        var rank = OwnRankOf(lanes, before);
        if (rank < 0 && exists)
        {
            // The chunk's writer may be adding to it on the other side of a partition.
            var builder = new ChunkBuilder(stackalloc byte[Chunk.MaxBytes]);
            builder.Add(sample);
            var name = Chunk.WriteName(stackalloc byte[Chunk.NameBytes], Chunk.Corrections, sample.Time, writer: 0);
            collections.Set(_key, name, builder.Value);
            return;
        }
        if (rank < 0)
            rank = OwnRankOf(lanes, lanes.Nearest(sample.Time, long.MaxValue, isReverse: false));
        var samples = rank < 0 ? [] : SamplesOf(lanes.At(rank));
        samples.RemoveAll(other => other.Time == sample.Time);
        samples.Insert(samples.FindLastIndex(other => other.Time < sample.Time) + 1, sample);
        Replace(rank < 0 ? null : lanes.At(rank).Name.ToArray(), samples, writer);
    }

    /// <summary>Removes the samples of a range.</summary>
    public void Remove(long from, long to)
    {
        var lanes = Lanes;
        List<(byte[] Name, bool IsOwn, List<Sample>? Kept)> changes = [];
        var (low, high) = (from, to);
        foreach (var rank in from > to ? [] : lanes.Select(ref low, ref high, int.MaxValue))
        {
            var chunk = lanes.At(rank);
            var kept = chunk.First >= from && chunk.Last.Time <= to ? null : SamplesOf(chunk);
            if (kept?.RemoveAll(sample => sample.Time >= from && sample.Time <= to) != 0)
                changes.Add((chunk.Name.ToArray(), chunk.Writer == writer, kept));
        }
        if (changes.Exists(static change => !change.IsOwn))
            collections.Set(_key, SeriesMembers.Deletion, []);
        foreach (var (name, isOwn, kept) in changes)
        {
            if (isOwn)
            {
                Replace(name, kept, writer);
            }
            else if (collections.TryGet(_key, name, out var entry) && entry.Version is var seen)
            {
                // Its writer may be adding to it on the other side of a partition. The rest gets an unused writer.
                Replace(old: null, kept, writer + seen.Clock);
                collections.DeleteUnlessChanged(_key, name, seen);
            }
        }
    }

    /// <summary>Removes a few of the chunks that lie before a time.</summary>
    public void Expire(long horizon)
    {
        if (Lanes.Expired(horizon, ExpiredPerWrite) is not { } names)
            return;
        foreach (var name in names)
            collections.Delete(_key, name);
    }

    private static List<Sample> SamplesOf(Chunk chunk)
    {
        Span<Sample> samples = stackalloc Sample[Chunk.MaxSamples];
        return [.. samples[..chunk.Decode(samples)]];
    }

    private int OwnRankOf(in Lanes lanes, StoredSample? found) =>
        found is { Rank: >= 0 and var rank } && lanes.At(rank).Writer == writer ? rank : -1;

    // Samples that do not fit are halved, so that the next insertion finds room.
    private void Replace(byte[]? old, List<Sample>? samples, ulong owner)
    {
        Span<byte> name = stackalloc byte[Chunk.NameBytes];
        Span<byte> buffer = stackalloc byte[Chunk.MaxBytes];
        for (var rest = CollectionsMarshal.AsSpan(samples); !rest.IsEmpty;)
        {
            var builder = new ChunkBuilder(buffer);
            var count = builder.AddMany(rest);
            if (count < rest.Length)
            {
                builder = new(buffer);
                count = builder.AddMany(rest[..(rest.Length / 2)]);
            }
            var lane = Chunk.LaneFor(rest[count - 1].Time - rest[0].Time);
            var written = Chunk.WriteName(name, lane, rest[0].Time, owner);
            collections.Set(_key, written, builder.Value);
            old = written.SequenceEqual(old) ? null : old;
            rest = rest[count..];
        }
        if (old is not null)
            collections.Delete(_key, old);
    }
}
