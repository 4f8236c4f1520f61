using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>ZADD and ZINCRBY.</summary>
internal static class AddCommand
{
    [Flags]
    private enum Options
    {
        None = 0,
        IfAbsent = 1,
        IfPresent = 2,
        IfGreater = 4,
        IfLess = 8,
        CountChanged = 16,
        Increment = 32,
    }

    private enum Outcome
    {
        Skipped,
        Unchanged,
        Added,
        Updated,
        NotANumber,
    }

    public static void Add(ref CommandContext context) => Run(ref context, Options.None);

    public static void IncrementBy(ref CommandContext context) => Run(ref context, Options.Increment);

    /// <summary>Whether ZADD has an option, and so reads before it writes.</summary>
    public static bool IsConditional(RequestArguments arguments) => OptionOf(arguments[2]) != Options.None;

    private static void Run(ref CommandContext context, Options options)
    {
        options |= ReadOptions(context.Arguments, out var first);
        if (FindError(options, context.Count - first) is { IsEmpty: false } error)
        {
            context.Reply.Error(error);
            return;
        }
        if (!TryCheckPairs(ref context, first, out var score))
            return;
        WriteLimit.Check(context[1].Length, (context.Count - first) / 2);
        var set = context.Keyspace.SortedSets.Open(context[1]);
        var (count, outcome) = (options == Options.None ? Create(in context, first) : 0, Outcome.Skipped);
        for (var i = first + (2 * count); i < context.Count; i += 2)
        {
            if (i > first)
                _ = DoubleText.TryParse(context[i], out score);
            outcome = Apply(ref set, context[i + 1], options, ref score);
            if (outcome == Outcome.Added || (outcome == Outcome.Updated && options.HasFlag(Options.CountChanged)))
                count++;
        }
        if (options.HasFlag(Options.Increment))
            EndIncrement(ref context, outcome, score);
        else
            context.Reply.Integer(count);
    }

    // Returns how many of the pairs a new sorted set has taken.
    private static int Create(ref readonly CommandContext context, int first)
    {
        using var created = context.Keyspace.SortedSets.Create(context[1], (context.Count - first) / 2);
        Span<byte> value = stackalloc byte[Score.Size];
        var i = first;
        while (created is not null && i < context.Count && DoubleText.TryParse(context[i], out var score)
            && created.TryAdd(context[i + 1], Score.Write(value, score)))
            i += 2;
        return (i - first) / 2;
    }

    private static void EndIncrement(ref CommandContext context, Outcome outcome, double score)
    {
        if (outcome is Outcome.Added or Outcome.Updated)
            context.Notify(SortedSetType.Incremented, context[1]);
        if (outcome == Outcome.NotANumber)
            context.Reply.Error("ERR resulting score is not a number (NaN)"u8);
        else if (outcome == Outcome.Skipped)
            context.Reply.Null();
        else
            context.Reply.Double(score);
    }

    private static Outcome Apply(
        ref MemberWriter set, scoped ReadOnlySpan<byte> member, Options options, ref double score)
    {
        Span<byte> value = stackalloc byte[Score.Size];
        if (!set.TryGet(member, out var entry))
        {
            if (options.HasFlag(Options.IfPresent))
                return Outcome.Skipped;
            set.Add(member, Score.Write(value, score));
            return Outcome.Added;
        }
        if (options.HasFlag(Options.IfAbsent))
            return Outcome.Skipped;
        var current = Score.Read(entry.Value);
        if (options.HasFlag(Options.Increment))
            score += current;
        if (double.IsNaN(score))
            return Outcome.NotANumber;
        if ((options.HasFlag(Options.IfGreater) && score <= current)
            || (options.HasFlag(Options.IfLess) && score >= current))
            return Outcome.Skipped;
        if (Score.OrderOf(score) == Score.OrderOf(current))
            return Outcome.Unchanged;
        set.Set(member, Score.Write(value, score));
        return Outcome.Updated;
    }

    private static bool TryCheckPairs(ref CommandContext context, int first, out double firstScore)
    {
        firstScore = 0;
        for (var i = first; i < context.Count; i += 2)
        {
            if (!DoubleText.TryParse(context[i], out var score))
            {
                context.Reply.Error(Errors.NotAFloat);
                return false;
            }
            if (!MemberCommands.Fits(ref context, context[i + 1]))
                return false;
            if (i == first)
                firstScore = score;
        }
        return true;
    }

    private static ReadOnlySpan<byte> FindError(Options options, int pairArguments)
    {
        const Options exclusive = Options.IfAbsent | Options.IfGreater | Options.IfLess;
        if (pairArguments == 0 || pairArguments % 2 != 0)
            return Errors.Syntax;
        if (options.HasFlag(Options.IfAbsent | Options.IfPresent))
            return "ERR XX and NX options at the same time are not compatible"u8;
        if (int.PopCount((int)(options & exclusive)) > 1)
            return "ERR GT, LT, and/or NX options at the same time are not compatible"u8;
        return options.HasFlag(Options.Increment) && pairArguments > 2
            ? "ERR INCR option supports a single increment-element pair"u8
            : [];
    }

    private static Options ReadOptions(RequestArguments arguments, out int firstScore)
    {
        var options = Options.None;
        for (firstScore = 2; firstScore < arguments.Count; firstScore++)
        {
            var option = OptionOf(arguments[firstScore]);
            if (option == Options.None)
                break;
            options |= option;
        }
        return options;
    }

    // Most scores begin with a digit, a sign or a point, which all sort before the letters.
    private static Options OptionOf(ReadOnlySpan<byte> word) =>
        word is [] or [< (byte)'A', ..] ? Options.None
        : Ascii.EqualsIgnoreCase(word, "NX"u8) ? Options.IfAbsent
        : Ascii.EqualsIgnoreCase(word, "XX"u8) ? Options.IfPresent
        : Ascii.EqualsIgnoreCase(word, "GT"u8) ? Options.IfGreater
        : Ascii.EqualsIgnoreCase(word, "LT"u8) ? Options.IfLess
        : Ascii.EqualsIgnoreCase(word, "CH"u8) ? Options.CountChanged
        : Ascii.EqualsIgnoreCase(word, "INCR"u8) ? Options.Increment
        : Options.None;
}
