using System.Text;
using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>The documents that a cursor has selected, in order: their packed keys, scores and distances.</summary>
internal sealed class KeyList
{
    private readonly byte[] _keys;
    private readonly int[] _starts;
    private readonly (double Score, double Distance)[] _measures;

    public KeyList(List<Row> rows, bool isLast, Allowance allowance)
    {
        var length = rows.Sum(static row => (long)row.Key!.Length);
        allowance.Allocate(length);
        (_keys, _starts, IsLast) = (new byte[length], new int[rows.Count + 1], isLast);
        for (var i = 0; i < rows.Count; i++)
            _starts[i + 1] = _starts[i] + Encoding.Latin1.GetBytes(rows[i].Key, _keys.AsSpan(_starts[i]));
        _measures = rows.Exists(static row => row.Measures is not (0, double.NaN))
            ? [.. rows.Select(static row => row.Measures)]
            : [];
    }

    /// <summary>All keys of a cursor. The last of the starts is the end of the keys.</summary>
    public KeyList(byte[] keys, int[] starts, (double Score, double Distance)[] measures) =>
        (_keys, _starts, _measures, IsLast) = (keys, starts, measures, true);

    /// <summary>False if more documents follow its last one in key order.</summary>
    public bool IsLast { get; }

    public int Count => _starts.Length - 1;

    public long Bytes => _keys.Length + (sizeof(int) * _starts.LongLength) + (2L * sizeof(double) * _measures.Length);

    public string this[int position] =>
        Encoding.Latin1.GetString(_keys.AsSpan(_starts[position].._starts[position + 1]));

    /// <summary>Gives a loaded hit the score and distance with which it was selected.</summary>
    public Hit Restore(int position, Hit hit) => _measures is []
        ? hit
        : hit with { Score = _measures[position].Score, Distance = _measures[position].Distance };
}
