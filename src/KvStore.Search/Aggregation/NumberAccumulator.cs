using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>An accumulator of the values in a column that are numbers, or spell one.</summary>
internal abstract class NumberAccumulator(int column) : Accumulator
{
    // Includes the number that is being added.
    private long _count;

    public override void Add(Row row, Rank rank, Allowance allowance)
    {
        if (allowance.Read(row.Values[column]).AsNumber() is not { } number)
            return;
        _count++;
        Add(number, allowance);
    }

    protected abstract void Add(double number, Allowance allowance);

    /// <summary>Neumaier's compensated sum, so that rounding hardly depends on the order of a node's scan.</summary>
    internal sealed class Sum(int column, bool isAverage) : NumberAccumulator(column)
    {
        private double _sum;
        private double _lost;

        public override Value Finish(Allowance allowance) =>
            _count == 0 ? double.NaN : (double.IsFinite(_sum) ? _sum + _lost : _sum) / (isAverage ? _count : 1);

        protected override void Add(double number, Allowance allowance)
        {
            var sum = _sum + number;
            _lost += Math.Abs(_sum) >= Math.Abs(number) ? _sum - sum + number : number - sum + _sum;
            _sum = sum;
        }
    }

    /// <summary>The maximum if the sign is 1, and the minimum if it is -1.</summary>
    internal sealed class Extreme(int column, int sign) : NumberAccumulator(column)
    {
        private double _best;

        public override Value Finish(Allowance allowance) => _count == 0 ? sign * double.NegativeInfinity : _best;

        protected override void Add(double number, Allowance allowance) =>
            _best = _count == 1 || sign * number.CompareTo(_best) > 0 ? number : _best;
    }

    /// <summary>Welford's method. Subtracting the first number keeps it precise for values like timestamps.</summary>
    internal sealed class SampleDeviation(int column) : NumberAccumulator(column)
    {
        private double _origin;
        private double _mean;
        private double _squares;

        public override Value Finish(Allowance allowance) => _count < 2 ? 0 : Math.Sqrt(_squares / (_count - 1));

        protected override void Add(double number, Allowance allowance)
        {
            _origin = _count == 1 ? number : _origin;
            var difference = number - _origin - _mean;
            _mean += difference / _count;
            _squares += difference * (number - _origin - _mean);
        }
    }

    /// <summary>The nearest-rank method. To be exact, it keeps every number.</summary>
    internal sealed class Quantile(int column, double fraction) : NumberAccumulator(column)
    {
        private readonly List<double> _numbers = [];

        public override Value Finish(Allowance allowance)
        {
            allowance.Spend(_count);
            _numbers.Sort();
            return _count == 0 ? double.NaN : _numbers[Math.Max(0, (int)Math.Ceiling(fraction * _count) - 1)];
        }

        protected override void Add(double number, Allowance allowance)
        {
            allowance.Allocate(sizeof(double));
            _numbers.Add(number);
        }
    }
}
