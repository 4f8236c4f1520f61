using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.SortedSets;

/// <summary>A union, intersection or difference of sorted sets. A plain set counts as one whose scores are 1.</summary>
internal sealed partial class Combination(SetOperation operation, Combination.Input[] inputs)
{
    private Aggregate _aggregate;
    private long _limit;

    private enum Aggregate
    {
        Sum,
        Min,
        Max,
        Count,
    }

    public bool WithScores { get; private set; }

    /// <summary>The resulting members, ordered by score and name.</summary>
    public List<(byte[] Name, double Score)> Compute(ref CommandContext context)
    {
        List<(byte[] Name, double Score)> result = [];
        if (operation == SetOperation.Union)
            Unite(ref context, result);
        else if (operation == SetOperation.Intersection)
            Intersect(ref context, result);
        else
            Subtract(ref context, result);
        result.Sort(static (a, b) =>
            a.Score.CompareTo(b.Score) is not 0 and var order ? order : a.Name.AsSpan().SequenceCompareTo(b.Name));
        return result;
    }

    /// <summary>Counts the common members up to LIMIT, and adds them to <paramref name="result"/>, if any.</summary>
    public int Intersect(ref CommandContext context, List<(byte[] Name, double Score)>? result)
    {
        var sorted = SmallestFirst();
        var (count, copies) = (0, new CopiedMembers(context.Keyspace));
        foreach (var member in sorted[0].Members(ref context))
        {
            var score = ZeroIfNaN(Weigh(sorted[0], sorted[0].ScoreOf(member.Value)));
            var next = 1;
            for (; next < sorted.Length && sorted[next].TryGet(ref context, member.Name, out var other); next++)
                score = Combine(score, Weigh(sorted[next], other));
            if (next < sorted.Length)
                continue;
            result?.Add((copies.Copy(member.Name), score));
            if (++count == _limit)
                break;
        }
        return count;
    }

    private static double ZeroIfNaN(double score) => double.IsNaN(score) ? 0 : score;

    private void Unite(ref CommandContext context, List<(byte[] Name, double Score)> result)
    {
        var sorted = SmallestFirst();
        var copies = new CopiedMembers(context.Keyspace);
        var scores = new Dictionary<byte[], double>(sorted[^1].Count, BytesComparer.Instance);
        var byName = scores.GetAlternateLookup<ReadOnlySpan<byte>>();
        foreach (var input in sorted)
        {
            foreach (var member in input.Members(ref context))
            {
                var score = ZeroIfNaN(Weigh(input, input.ScoreOf(member.Value)));
                ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(byName, member.Name, out var exists);
                total = exists ? Combine(total, score) : score;
                if (!exists)
                    copies.Add(member.Name.Length);
            }
        }
        result.Capacity = scores.Count;
        foreach (var (name, score) in scores)
            result.Add((name, score));
    }

    // Looks each member of the first input up in the others, or walks the others, whichever takes fewer steps.
    private void Subtract(ref CommandContext context, List<(byte[] Name, double Score)> result)
    {
        var first = inputs[0];
        var others = inputs.Skip(1).Where(static input => input.Count > 0).ToLookup(input => input.Count < first.Count);
        Input[] larger = [.. others[false]];
        var removed = new HashSet<byte[]>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        var copies = new CopiedMembers(context.Keyspace);
        foreach (var smaller in others[true])
            copies.AddNames(smaller.Members(ref context), removed.Set);
        foreach (var member in first.Members(ref context))
        {
            var isRemoved = removed.Contains(member.Name);
            for (var i = 0; i < larger.Length && !isRemoved; i++)
                isRemoved = larger[i].TryGet(ref context, member.Name, out _);
            if (!isRemoved)
                result.Add((copies.Copy(member.Name), first.ScoreOf(member.Value)));
        }
    }

    // Floating-point sums depend on their order, and this is the order in which Redis adds.
    private Input[] SmallestFirst() => [.. inputs.OrderBy(static input => input.Count)];

    private double Weigh(Input input, double score) => input.Weight * (_aggregate == Aggregate.Count ? 1 : score);

    // Not Math.Min and Math.Max: a NaN (infinity times a weight of 0) must leave the total as it is.
    private double Combine(double total, double score) => _aggregate switch
    {
        Aggregate.Sum or Aggregate.Count => ZeroIfNaN(total + score),
        Aggregate.Min => score < total ? score : total,
        _ => score > total ? score : total,
    };

    /// <summary>One input key.</summary>
    /// <param name="Argument">The key's position in the command.</param>
    /// <param name="Type">Set or sorted set.</param>
    /// <param name="Count">Its number of members.</param>
    /// <param name="Weight">The factor for its scores.</param>
    internal readonly record struct Input(int Argument, KeyType Type, int Count, double Weight = 1)
    {
        public MemberList Members(ref CommandContext context) =>
            context.Keyspace.Collections(Type).Members(context[Argument]);

        public double ScoreOf(ReadOnlySpan<byte> value) => Type == KeyType.Set ? 1 : Score.Read(value);

        public bool TryGet(ref CommandContext context, ReadOnlySpan<byte> member, out double score)
        {
            var exists = context.Keyspace.Collections(Type).TryGet(context[Argument], member, out var entry);
            score = exists ? ScoreOf(entry.Value) : 0;
            return exists;
        }
    }
}
