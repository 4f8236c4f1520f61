using System.Runtime.CompilerServices;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>The text fields in which a clause searches, by position. It takes a bit for each field.</summary>
/// <param name="weights">Of all text fields. Clauses share them.</param>
internal readonly struct FieldWeights(double[] weights)
{
    private readonly ulong[] _searched = new ulong[(weights.Length + 63) / 64];

    public int Length => weights.Length;

    /// <summary>Null for a field that is not searched.</summary>
    public double? this[int position]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (_searched[position >> 6] & (1UL << position)) == 0 ? null : weights[position];
    }

    public void Add(int position, double weight)
    {
        _searched[position >> 6] |= 1UL << position;
        weights[position] = weight;
    }
}
