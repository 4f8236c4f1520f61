using System.Runtime.InteropServices;
using KvStore.Core.Storage;

namespace KvStore.TimeSeries.Storage;

/// <summary>A sample, and the rank of its chunk; -1 if several chunks have that time.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct StoredSample(Sample Sample, int Rank, bool IsCorrection)
{
    /// <summary>By time, with the winner first. Names do not decide, because a chunk's name can change.</summary>
    public static int Compare(StoredSample a, StoredSample b) =>
        (a.Sample.Time, b.IsCorrection, BitConverter.DoubleToInt64Bits(b.Sample.Value))
            .CompareTo((b.Sample.Time, a.IsCorrection, BitConverter.DoubleToInt64Bits(a.Sample.Value)));
}

/// <summary>The end of a series.</summary>
/// <param name="Last">Its latest sample, or none.</param>
/// <param name="Span">The time that the chunk of that sample spans.</param>
/// <param name="OwnRank">The rank of the writer's latest chunk, if it is near the end; otherwise -1.</param>
/// <param name="HasRules">Whether it has compaction rules.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Tail(Sample Last, long Span, int OwnRank, bool HasRules);

/// <summary>Finds samples among the chunks of a series, which may overlap. Valid until the next write.</summary>
internal readonly struct Lanes(MemberList members)
{
    // Few chunks outlive the retention, and each is passed in one step.
    private const int MostPassedChunks = 32;

    public MemberList Members => members;

    /// <summary>True only for a series that is as its last addition has left it.</summary>
    public bool IsMarked => members.Bookmark >= 0;

    public static Chunk ChunkOf(Member member) => new(member.Name, member.Value);

    public Chunk At(int rank) => ChunkOf(members[rank]);

    public Tail FindTail(ulong writer = 0)
    {
        // The bookmark is on the chunk of the last addition, in a series without rules.
        if (members.Bookmark is >= 0 and var marked && At(marked) is var own && own.Writer == writer)
            return new(own.Last, own.Last.Time - own.First, marked, HasRules: false);
        return SearchTail(writer);
    }

    private Tail SearchTail(ulong writer)
    {
        var (best, span, ownRank, ownTime) = (new StoredSample(Sample.None, 0, false), 0L, -1, -1L);
        var end = members.Count;
        for (; TryLaneBefore(end, out var lane, out var start); end = start)
        {
            // By rank, because a backward walk allocates.
            for (var rank = end - 1; rank >= start; rank--)
            {
                if (At(rank) is not { IsWhole: true } chunk)
                    continue;
                if (chunk.Bound < best.Sample.Time)
                    break;
                var last = new StoredSample(chunk.Last, rank, lane == Chunk.Corrections);
                var time = last.Sample.Time;
                if (time > best.Sample.Time || (time == best.Sample.Time && StoredSample.Compare(last, best) < 0))
                    (best, span) = (last, time - chunk.First);
                if (chunk.Writer == writer && time > ownTime)
                    (ownRank, ownTime) = (rank, time);
            }
        }
        var hasRules = end > 0 && members.NameAt(end - 1) is [SeriesMembers.Kind, SeriesMembers.RuleTag, ..];
        return new(best.Sample, span, ownRank, hasRules);
    }

    /// <summary>
    /// Finds the chunks for about so many samples at one end of a range, and narrows the range to the part that they
    /// cover completely. That part is never empty.
    /// </summary>
    public List<int> Select(ref long from, ref long to, int samples, bool isReverse = false)
    {
        List<int> ranks = [];
        for (var end = members.Count; TryLaneBefore(end, out var lane, out var start); end = start)
        {
            var edge = !isReverse ? RankOf(lane, Math.Max(from - Chunk.ReachOf(lane), 0))
                : to == long.MaxValue ? end
                : RankOf(lane, to + 1);
            var (rank, left) = (isReverse ? edge : edge - 1, (long)samples);
            var walk = isReverse ? members.Backward(edge - 1, edge - start) : members.Forward(edge, end - edge);
            foreach (var member in walk)
            {
                rank += isReverse ? -1 : 1;
                if (ChunkOf(member) is not { IsWhole: true } chunk)
                    continue;
                if (!isReverse && left <= 0 && chunk.First > from)
                    to = Math.Min(to, chunk.First - 1);
                if (isReverse ? chunk.Bound < from : chunk.First > to)
                    break;
                if (chunk.Last.Time < from)
                    continue;
                ranks.Add(rank);
                var wasEnough = left <= 0;
                left -= chunk.Count;
                if (isReverse && left <= 0 && !wasEnough)
                    from = Math.Max(from, chunk.First);
            }
        }
        return ranks;
    }

    /// <summary>The samples of these chunks within a range, ascending, with one for each time.</summary>
    public List<StoredSample> Read(List<int> ranks, long from, long to)
    {
        List<StoredSample> found = [];
        Span<Sample> samples = stackalloc Sample[Chunk.MaxSamples];
        var isInOrder = true;
        ranks.Sort();
        foreach (var rank in ranks)
        {
            var chunk = At(rank);
            foreach (var sample in samples[..chunk.Decode(samples)])
            {
                if (sample.Time < from || sample.Time > to)
                    continue;
                isInOrder &= found.Count == 0 || found[^1].Sample.Time < sample.Time;
                found.Add(new(sample, rank, chunk.Lane == Chunk.Corrections));
            }
        }
        if (isInOrder)
            return found;
        found.Sort(StoredSample.Compare);
        var kept = 1;
        for (var i = 1; i < found.Count; i++)
        {
            if (found[i].Sample.Time == found[kept - 1].Sample.Time)
                found[kept - 1] = found[kept - 1] with { Rank = -1 };
            else
                found[kept++] = found[i];
        }
        found.RemoveRange(kept, found.Count - kept);
        return found;
    }

    /// <summary>Counts the samples of these chunks within a range, without decoding if none overlap.</summary>
    public long Count(List<int> ranks, long from, long to)
    {
        List<(long First, long Last, int Count)> spans = [];
        foreach (var rank in ranks)
        {
            var chunk = At(rank);
            var isInside = chunk.First >= from && chunk.Last.Time <= to;
            spans.Add((chunk.First, chunk.Last.Time, isInside ? chunk.Count : Read([rank], from, to).Count));
        }
        spans.Sort();
        return spans.Zip(spans.Skip(1)).Any(static pair => pair.First.Last >= pair.Second.First)
            ? Read(ranks, from, to).Count
            : spans.Sum(static span => (long)span.Count);
    }

    /// <summary>The last sample in a range, or else the first if one step finds it; null for none.</summary>
    public StoredSample? Nearest(long from, long to, bool isReverse)
    {
        var ranks = from > to ? [] : Select(ref from, ref to, samples: 1, isReverse);
        return Read(ranks, from, to) is { Count: > 0 } found ? found[isReverse ? ^1 : 0] : null;
    }

    /// <summary>The names of the first chunks in each lane that can never have a sample from a time on.</summary>
    public List<byte[]>? Expired(long time, int mostInLane)
    {
        List<byte[]>? names = null;
        for (var end = members.Count; TryLaneBefore(end, out var lane, out var start); end = start)
        {
            if (lane == Chunk.Corrections)
            {
                AddExpiredCorrections(ref names, start, end, time, mostInLane);
                continue;
            }
            foreach (var member in members.Forward(start, Math.Min(end - start, mostInLane)))
            {
                if (ChunkOf(member) is { IsWhole: true } chunk && chunk.Bound >= time)
                    break;
                (names ??= []).Add(member.Name.ToArray());
            }
        }
        return names;
    }

    // A correction stays while a chunk covers its time, or a longer retention would show the overwritten value.
    private void AddExpiredCorrections(ref List<byte[]>? names, int rank, int end, long time, int most)
    {
        for (var passed = 0; rank < end && most > 0 && passed < MostPassedChunks;)
        {
            var correction = At(rank);
            if (correction.IsWhole && correction.First >= time)
                return;
            if (correction.IsWhole && CoveredUntil(correction.First) is >= 0 and var last)
            {
                rank = last >= time ? end : Math.Max(RankOf(Chunk.Corrections, last + 1), rank + 1);
                passed++;
                continue;
            }
            (names ??= []).Add(members.NameAt(rank++).ToArray());
            most--;
        }
    }

    // The last time of the chunks that cover a time, apart from corrections; -1 if none does.
    private long CoveredUntil(long time)
    {
        var (from, to, last) = (time, time, -1L);
        foreach (var rank in Select(ref from, ref to, int.MaxValue))
        {
            if (At(rank) is { Lane: not Chunk.Corrections } chunk)
                last = Math.Max(last, chunk.Last.Time);
        }
        return last;
    }

    private int RankOf(byte lane, long first) =>
        members.LowerBound(Chunk.WriteName(stackalloc byte[Chunk.NameBytes], lane, first, writer: 0));

    private bool TryLaneBefore(int end, out byte lane, out int start)
    {
        lane = end > 0 && members.NameAt(end - 1) is [SeriesMembers.Kind, var tag, ..] ? tag : (byte)0;
        start = lane >= Chunk.Corrections ? members.LowerBound([SeriesMembers.Kind, lane]) : end;
        return start < end;
    }
}
