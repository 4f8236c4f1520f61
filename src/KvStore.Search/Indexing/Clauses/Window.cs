using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>
/// The matches and scores among a few thousand consecutive ids, as in Lucene's BooleanScorer. The words of a union
/// add their postings to it one after another, so none is compared with the others.
/// </summary>
/// <param name="wanted">About how many matches will be read, in all windows together.</param>
internal sealed class Window(int wanted) : IDisposable
{
    private const int WordBits = 64;
    private const int MaxIds = WordBits * WordBits;

    private readonly double[] _scores = ArrayPool<double>.Shared.Rent(MaxIds);

    // A bit for each match, and a bit for each word of those that is not 0.
    private readonly ulong[] _matches = new ulong[WordBits];
    private ulong _words;
    private Window? _inner;

    public int Wanted => wanted;

    public int Start { get; private set; }

    public int End { get; private set; }

    /// <summary>Moves an empty window. It is narrow if few matches are wanted.</summary>
    public void Move(int start, int maxEnd) =>
        (Start, End) = (start, start + Math.Min(maxEnd - start, Math.Clamp(wanted, WordBits, MaxIds)));

    /// <summary>A second window on the same ids, which its user must leave empty.</summary>
    public Window Inner()
    {
        (_inner ??= new(wanted)).Move(Start, End);
        return _inner;
    }

    /// <summary>Adds a match, or adds to its score.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(int id, double score, bool takesMax)
    {
        var at = id - Start;
        ref var word = ref _matches[at >> 6];
        // The stale score of a new match is masked, because a branch would often be mispredicted.
        var bits = BitConverter.DoubleToInt64Bits(_scores[at]) & -(long)((word >> at) & 1);
        _scores[at] = Unite(BitConverter.Int64BitsToDouble(bits), score, takesMax);
        word |= 1UL << at;
        _words |= 1UL << (at >> 6);
    }

    /// <summary>The score of a union of two parts.</summary>
    public static double Unite(double x, double y, bool takesMax) => takesMax ? Math.Max(x, y) : x + y;

    /// <summary>Removes the match with the lowest id.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryTake(out int id, out double score)
    {
        (id, score) = (0, 0);
        if (_words == 0)
            return false;
        var first = BitOperations.TrailingZeroCount(_words);
        ref var word = ref _matches[first];
        var at = (first * WordBits) + BitOperations.TrailingZeroCount(word);
        if ((word &= word - 1) == 0)
            _words &= _words - 1;
        (id, score) = (Start + at, _scores[at]);
        return true;
    }

    public void Dispose()
    {
        ArrayPool<double>.Shared.Return(_scores);
        _inner?.Dispose();
    }
}
