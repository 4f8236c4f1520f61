using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>How the inputs of a <see cref="Combination"/> are combined.</summary>
internal enum SetOperation
{
    Union,
    Intersection,
    Difference,
}

/// <summary>What a command does with the result of a <see cref="Combination"/>.</summary>
internal enum CombinationOutput
{
    Members,
    Key,
    Count,
}

/// <content>
/// <code>
/// [destination] numkeys key [key ...]
/// { WEIGHTS weight ... | AGGREGATE (SUM | MIN | MAX | COUNT) | WITHSCORES | LIMIT limit }
/// </code>
/// </content>
internal sealed partial class Combination
{
    /// <summary>Reads the arguments, or replies with an error and returns null.</summary>
    public static Combination? Read(ref CommandContext context, SetOperation operation, CombinationOutput output)
    {
        var firstKey = output == CombinationOutput.Key ? 3 : 2;
        if (!context.TryInteger(firstKey - 1, out var count))
            return null;
        if (count < 1)
        {
            context.Reply.Error($"ERR at least 1 input key is needed for '{context.Spec.Name}' command");
            return null;
        }
        if (count > context.Count - firstKey)
        {
            context.Reply.Error(Errors.Syntax);
            return null;
        }
        // As in Redis, a key of the wrong type is reported before a wrong option.
        var inputs = new Input[count];
        for (var i = 0; i < inputs.Length; i++)
        {
            var key = context[firstKey + i];
            var type = context.Keyspace.TypeOf(key) == KeyType.Set ? KeyType.Set : KeyType.SortedSet;
            inputs[i] = new(firstKey + i, type, context.Keyspace.Collections(type).Count(key));
        }
        var combination = new Combination(operation, inputs);
        for (var i = firstKey + inputs.Length; i < context.Count; i++)
        {
            if (combination.ReadOption(ref context, ref i, output) is not { IsEmpty: false } error)
                continue;
            context.Reply.Error(error);
            return null;
        }
        return combination.LimitRepeats(in context, output);
    }

    // A repeated key changes only the scores. Those are not multiplied instead, which would round them differently.
    private Combination LimitRepeats(ref readonly CommandContext context, CombinationOutput output)
    {
        var subtracts = operation == SetOperation.Difference;
        var repeats = new RepeatedKeys(inputs[0].Argument + (subtracts ? 1 : 0));
        List<Input> distinct = subtracts ? [inputs[0]] : [];
        foreach (var input in inputs.AsSpan(distinct.Count))
        {
            if (!repeats.IsRepeat(in context, input.Argument))
                distinct.Add(input);
        }
        if (distinct.Count == inputs.Length)
            return this;
        if (subtracts || output == CombinationOutput.Count)
            return new(operation, [.. distinct]) { WithScores = WithScores, _limit = _limit };
        var steps = operation == SetOperation.Union
            ? inputs.Sum(static input => (long)input.Count)
            : (long)inputs.Length * inputs.Min(static input => input.Count);
        WorkLimit.CheckPasses(steps, distinct.Sum(static input => (long)input.Count));
        return this;
    }

    // Leaves the index at the option's last argument. Returns an error, or nothing.
    private ReadOnlySpan<byte> ReadOption(scoped ref CommandContext context, scoped ref int i, CombinationOutput output)
    {
        var left = context.Count - 1 - i;
        var combinesScores = operation != SetOperation.Difference && output != CombinationOutput.Count;
        if (combinesScores && left >= inputs.Length && context.Is(i, "WEIGHTS"u8))
        {
            foreach (ref var input in inputs.AsSpan())
            {
                if (!DoubleText.TryParse(context[++i], out var weight))
                    return "ERR weight value is not a float"u8;
                input = input with { Weight = weight };
            }
            return [];
        }
        if (combinesScores && left >= 1 && context.Is(i, "AGGREGATE"u8))
        {
            _aggregate = context.Is(++i, "MIN"u8) ? Aggregate.Min
                : context.Is(i, "MAX"u8) ? Aggregate.Max
                : context.Is(i, "COUNT"u8) ? Aggregate.Count
                : Aggregate.Sum;
            return _aggregate != Aggregate.Sum || context.Is(i, "SUM"u8) ? [] : Errors.Syntax;
        }
        if (output == CombinationOutput.Count && left >= 1 && context.Is(i, "LIMIT"u8))
        {
            var isValid = AsciiInteger.TryParse(context[++i], out _limit) && _limit >= 0;
            return isValid ? [] : "ERR LIMIT can't be negative"u8;
        }
        WithScores = output == CombinationOutput.Members && context.Is(i, "WITHSCORES"u8);
        return WithScores ? [] : Errors.Syntax;
    }
}
