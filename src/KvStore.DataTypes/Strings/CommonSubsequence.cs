using System.Numerics;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// The longest common subsequence of two strings, by the bit-parallel method of Hyyrö (2004): a machine word holds 64
/// cells of a row of the dynamic program, of which only the steps are kept. A one is a cell that is as long as the one
/// before it, a zero one that is longer by one. Of several longest subsequences it finds the one that Redis finds.
/// </summary>
internal ref struct CommonSubsequence
{
    private const int WordBits = 64;

    private readonly ReadOnlySpan<byte> _a;
    private readonly ReadOnlySpan<byte> _b;
    private readonly int _words;
    private readonly ulong[] _rows;

    /// <summary>Computes the length, and where wanted also keeps what the matches are found by.</summary>
    /// <param name="a">The first string.</param>
    /// <param name="b">The second one.</param>
    /// <param name="keepRows">Whether <see cref="Matches"/> will be asked.</param>
    public CommonSubsequence(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b, bool keepRows)
    {
        _a = a;
        _b = b;
        _words = (b.Length + WordBits - 1) / WordBits;
        _rows = new ulong[(keepRows ? a.Length + 1 : 1) * _words];
        Array.Fill(_rows, ulong.MaxValue);
        // Made for bytes of a only, so that a short a needs little however long b is.
        var positions = new ulong[]?[256];
        var last = 0;
        foreach (var value in a)
        {
            var previous = last;
            last += keepRows ? 1 : 0;
            Step(Row(previous), positions[value] ??= PositionsOf(value), Row(last));
        }
        Length = b.Length - Ones(Row(last));
    }

    /// <summary>How long it is.</summary>
    public int Length { get; }

    /// <summary>The most memory that it takes: its rows of whole words, and one for each byte value.</summary>
    public static long SizeOf(int aLength, int bLength, bool keepRows)
    {
        var rows = (keepRows ? aLength + 1L : 1) + Math.Min(aLength, 256);
        return rows * ((bLength + WordBits - 1) / WordBits) * sizeof(ulong);
    }

    /// <summary>The runs of equal bytes that make it up, from the last to the first.</summary>
    public readonly List<Run> Matches()
    {
        var runs = new List<Run>();
        var (i, j, left) = (_a.Length, _b.Length, Length);
        var length = 0;
        while (i > 0 && j > 0 && left > 0)
        {
            if (_a[i - 1] == _b[j - 1])
            {
                (i, j, left, length) = (i - 1, j - 1, left - 1, length + 1);
                continue;
            }
            if (length > 0)
                runs.Add(new Run(i, j, length));
            length = 0;
            // Without the last byte of b it is as long, or else without the last byte of a.
            if ((Row(i)[(j - 1) / WordBits] >> (j - 1) & 1) == 1)
                j--;
            else
                i--;
        }
        if (length > 0)
            runs.Add(new Run(i, j, length));
        return runs;
    }

    private readonly Span<ulong> Row(int i) => _rows.AsSpan(i * _words, _words);

    /// <summary>Where a byte stands in b.</summary>
    private readonly ulong[] PositionsOf(byte value)
    {
        var positions = new ulong[_words];
        for (var at = 0; ; at++)
        {
            var next = _b[at..].IndexOf(value);
            if (next < 0)
                return positions;
            at += next;
            positions[at / WordBits] |= 1UL << at;
        }
    }

    // row + (row & positions) carries a step to the next match; the steps that were not moved stay.
    private static void Step(ReadOnlySpan<ulong> previous, ReadOnlySpan<ulong> positions, Span<ulong> next)
    {
        var carry = 0UL;
        for (var i = 0; i < next.Length; i++)
        {
            var row = previous[i];
            var matches = row & positions[i];
            var sum = row + matches;
            var carried = sum < row ? 1UL : 0;
            sum += carry;
            carry = carried | (sum < carry ? 1UL : 0);
            next[i] = sum | (row & ~matches);
        }
    }

    // Bits beyond b are ones, and stay so.
    private readonly int Ones(ReadOnlySpan<ulong> row)
    {
        var ones = 0;
        foreach (var word in row)
            ones += BitOperations.PopCount(word);
        return ones - (row.Length * WordBits) + _b.Length;
    }

    /// <summary>Equal bytes that stand together in both strings.</summary>
    /// <param name="InA">Where in the first, from 0.</param>
    /// <param name="InB">Where in the second.</param>
    /// <param name="Length">How many.</param>
    internal readonly record struct Run(int InA, int InB, int Length);
}
