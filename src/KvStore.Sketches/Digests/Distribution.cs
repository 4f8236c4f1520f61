namespace KvStore.Sketches.Digests;

/// <summary>
/// Estimates from sorted centroids. A centroid stands at the middle of its ranks, and values between two are
/// interpolated. A centroid of one value is exact, and takes its whole rank.
/// </summary>
internal sealed class Distribution
{
    private readonly Centroid[] _nodes;

    // The weight before each node, and then the total.
    private readonly double[] _before;

    public Distribution(Digest digest)
    {
        _nodes = digest.Compress().Nodes.ToArray();
        _before = new double[_nodes.Length + 1];
        for (var i = 0; i < _nodes.Length; i++)
            _before[i + 1] = _before[i] + _nodes[i].Weight;
    }

    public double Count => _before[^1];

    public double Min => _nodes is [var first, ..] ? first.Mean : double.NaN;

    public double Max => _nodes is [.., var last] ? last.Mean : double.NaN;

    /// <summary>The value with this many before it.</summary>
    public double ValueAt(double rank)
    {
        var next = FirstWhere(rank, static (self, i, rank) => self.MiddleOf(i) > rank);
        if (next == 0 || next == _nodes.Length)
            return next == 0 ? Min : Max;
        var (low, high) = (_nodes[next - 1], _nodes[next]);
        var (past, left) = (rank - MiddleOf(next - 1) - Exact(low), MiddleOf(next) - rank - Exact(high));
        if (past < 0 || left <= 0)
            return past < 0 ? low.Mean : high.Mean;
        var value = ((low.Mean * left) + (high.Mean * past)) / (left + past);
        if (!double.IsFinite(value))
            value = double.Lerp(low.Mean, high.Mean, past / (left + past));
        return Math.Clamp(value, low.Mean, high.Mean);
    }

    /// <summary>The number of values that are smaller, and half of those that are equal.</summary>
    public double WeightBelow(double value)
    {
        var next = FirstWhere(value, static (self, i, value) => self._nodes[i].Mean >= value);
        var above = FirstWhere(value, static (self, i, value) => self._nodes[i].Mean > value);
        if (above > next || next == 0 || next == _nodes.Length)
            return (_before[next] + _before[above]) / 2;
        var (low, high) = (_nodes[next - 1], _nodes[next]);
        var (from, to) = (MiddleOf(next - 1) + Exact(low), MiddleOf(next) - Exact(high));
        var past = (to - from) * (value - low.Mean) / (high.Mean - low.Mean);
        if (!double.IsFinite(past) || !double.IsFinite(high.Mean - low.Mean))
            past = (to - from) * (((value / 2) - (low.Mean / 2)) / ((high.Mean / 2) - (low.Mean / 2)));
        return from + past;
    }

    /// <summary>The mean of the values between two quantiles.</summary>
    public double MeanBetween(double lowQuantile, double highQuantile)
    {
        var (from, to, sum) = (Math.Floor(Count * lowQuantile), Math.Ceiling(Count * highQuantile), 0.0);
        for (var i = 0; i < _nodes.Length; i++)
            sum += _nodes[i].Mean * Math.Max(0, Math.Min(to, _before[i + 1]) - Math.Max(from, _before[i]));
        return sum / (to - from);
    }

    private static double Exact(Centroid node) => node.Weight == 1 ? 0.5 : 0;

    private double MiddleOf(int node) => _before[node] + (_nodes[node].Weight / 2.0);

    private int FirstWhere(double bound, Func<Distribution, int, double, bool> isPast)
    {
        var (low, high) = (0, _nodes.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = isPast(this, middle, bound) ? (low, middle) : (middle + 1, high);
        }
        return low;
    }
}
