using System.Buffers;
using System.Runtime.CompilerServices;

namespace KvStore.Commands.Values;

/// <summary>
/// Matches a glob in one pass over the text, with a bit for each element of the pattern up to which what was read may
/// match (Baeza-Yates and Gonnet 1992): time is length of text × length of pattern / 64, whatever the two are.
/// <see cref="GlobPattern"/> begins without it, since nearly all patterns are decided within a few bytes.
/// </summary>
public static class GlobStates
{
    private const int BitsPerWord = 64;
    private const int ByteValues = 256;

    /// <summary>As <see cref="GlobPattern.IsMatch"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, bool ignoreCase)
    {
        // An element takes a byte of the pattern at least.
        var words = (pattern.Length / BitsPerWord) + 1;
        var rented = ArrayPool<ulong>.Shared.Rent((ByteValues + 2) * words);
        var bits = rented.AsSpan(0, (ByteValues + 2) * words);
        bits.Clear();
        var reached = bits[..words];
        var loops = bits[words..(2 * words)];
        var columns = bits[(2 * words)..];
        Span<bool> isKnown = stackalloc bool[ByteValues];
        isKnown.Clear();
        var elements = FindStars(pattern, loops);
        reached[0] = 1;
        foreach (var b in text)
        {
            var takes = columns.Slice(b * words, words);
            if (!isKnown[b])
                FindTakers(pattern, b, ignoreCase, takes);
            isKnown[b] = true;
            Step(reached, takes, loops);
        }
        var isMatch = Has(reached, elements);
        ArrayPool<ulong>.Shared.Return(rented);
        return isMatch;
    }

    // What takes the byte is behind one more element; before a star it may also stay where it is.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Step(Span<ulong> reached, ReadOnlySpan<ulong> takes, ReadOnlySpan<ulong> loops)
    {
        var carried = 0UL;
        for (var i = 0; i < reached.Length; i++)
        {
            var taken = reached[i] & takes[i];
            reached[i] = (taken << 1) | carried | (reached[i] & loops[i]);
            carried = taken >> (BitsPerWord - 1);
        }
    }

    /// <summary>Marks the elements that have a star before them; returns how many elements there are.</summary>
    private static int FindStars(ReadOnlySpan<byte> pattern, Span<ulong> loops)
    {
        var element = 0;
        for (var p = 0; p < pattern.Length;)
        {
            if (pattern[p] == '*')
            {
                loops[element / BitsPerWord] |= 1UL << (element % BitsPerWord);
                p++;
                continue;
            }
            GlobPattern.TakeOne(pattern, ref p, 0, ignoreCase: false);
            element++;
        }
        return element;
    }

    private static void FindTakers(ReadOnlySpan<byte> pattern, byte b, bool ignoreCase, Span<ulong> takers)
    {
        var element = 0;
        for (var p = 0; p < pattern.Length;)
        {
            if (pattern[p] == '*')
            {
                p++;
                continue;
            }
            if (GlobPattern.TakeOne(pattern, ref p, b, ignoreCase))
                takers[element / BitsPerWord] |= 1UL << (element % BitsPerWord);
            element++;
        }
    }

    private static bool Has(ReadOnlySpan<ulong> states, int element) =>
        (states[element / BitsPerWord] & (1UL << (element % BitsPerWord))) != 0;
}
