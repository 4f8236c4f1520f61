using System.Runtime.InteropServices;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>The numbers or geohashes of a field: by document, and in the order of number and then key.</summary>
/// <param name="keys">Of the documents.</param>
/// <param name="isOrdered">False if it is only read by document.</param>
internal sealed class NumberIndex(Column keys, bool isOrdered)
{
    // A natural number is a varint of one more than itself. Any other is a 0 and its eight bytes.
    private readonly Column _values = new();
    private readonly BTree _tree = new(keys);
    private int _multiValued;

    public long Bytes => Costs.ObjectBytes + _values.Bytes + _tree.Bytes;

    /// <summary>True if no document has several numbers.</summary>
    public bool IsSingleValued => _multiValued == 0;

    public NumberReader NumbersOf(int id) => new(_values[id]);

    /// <summary>NaN if it has none.</summary>
    public double FirstOf(int id) => NumbersOf(id) is var numbers && numbers.MoveNext() ? numbers.Current : double.NaN;

    public void Prefetch(int id) => _values.Prefetch(id);

    public void Update(int id, ReadOnlySpan<double> numbers)
    {
        var maxBytes = numbers.Length * Packed.MaxNumberBytes;
        var bytes = Encode(numbers, maxBytes <= Packed.StackBytes ? stackalloc byte[maxBytes] : new byte[maxBytes]);
        if (bytes.SequenceEqual(_values[id]))
            return;
        if (isOrdered)
            Reorder(id, numbers);
        _values.SetOrRemove(id, bytes);
    }

    /// <summary>About how many numbers are in an inclusive range.</summary>
    public long Estimate(double min, double max) => _tree.Estimate(Ordered(min), Ordered(max) + 1);

    /// <summary>Adds a document's id for each of its numbers in an inclusive range.</summary>
    public void Collect(double min, double max, List<int> ids, Budget budget) =>
        Visit(Ordered(min), Ordered(max), budget, (_, id) =>
        {
            ids.Add(id);
            return true;
        });

    /// <summary>
    /// Visits the documents whose first number is in an inclusive range, until the visitor returns false. They come
    /// as <see cref="Order"/> sorts them, so the keys of a tie ascend in both directions.
    /// </summary>
    public void VisitSorted(double min, double max, bool isDescending, Budget budget, Func<int, bool> visitor)
    {
        var (from, to, goesOn) = (Ordered(min), Ordered(max), true);
        Func<long, int, bool> ifFirst = (number, id) => goesOn = Ordered(FirstOf(id)) != number || visitor(id);
        if (!isDescending)
        {
            Visit(from, to, budget, ifFirst);
            return;
        }

        for (var next = _tree.Before(to + 1); goesOn && next >= from; next = _tree.Before(next.Value))
            Visit(next.Value, next.Value, budget, ifFirst);
    }

    // An integer with the same order. Both zeros give 0.
    private static long Ordered(double number) =>
        BitConverter.DoubleToInt64Bits(number) is var bits && bits < 0 ? long.MinValue - bits : bits;

    private static Span<byte> Encode(ReadOnlySpan<double> numbers, Span<byte> bytes)
    {
        var length = 0;
        foreach (var number in numbers)
        {
            var isNatural = double.IsPositive(number) && double.IsInteger(number) && number < 1L << 53;
            Packed.Write(bytes, ref length, isNatural ? (long)number + 1 : 0);
            if (isNatural)
                continue;
            MemoryMarshal.Write(bytes[length..], number);
            length += sizeof(double);
        }

        return bytes[..length];
    }

    private void Reorder(int id, ReadOnlySpan<double> numbers)
    {
        var before = 0;
        for (var old = NumbersOf(id); old.MoveNext(); before++)
            _tree.Remove(Ordered(old.Current), id);
        foreach (var number in numbers)
            _tree.Add(Ordered(number), id);
        _multiValued += (numbers.Length > 1 ? 1 : 0) - (before > 1 ? 1 : 0);
    }

    private void Visit(long from, long to, Budget budget, Func<long, int, bool> visitor)
    {
        budget.Spend(Costs.SeekSteps);
        _tree.Visit(from, [], (number, id) =>
        {
            budget.Spend();
            return number <= to && visitor(number, id);
        });
    }

    /// <summary>A document's numbers.</summary>
    public ref struct NumberReader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;

        public double Current { get; private set; }

        public readonly NumberReader GetEnumerator() => this;

        public bool MoveNext()
        {
            if (_rest.IsEmpty)
                return false;
            var length = 0;
            var code = Packed.Read(_rest, ref length);
            Current = code > 0 ? code - 1 : MemoryMarshal.Read<double>(_rest[length..]);
            _rest = _rest[(code > 0 ? length : length + sizeof(double))..];
            return true;
        }
    }
}
