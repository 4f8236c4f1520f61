using System.Globalization;

namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// Makes random commands of one family. <c>DifferentialTests</c> finds and runs every subclass, and mixes in
/// commands on keys of any type, keys of the wrong type, and damaged arguments.
/// </summary>
internal abstract class CommandGenerator(Random random)
{
    /// <summary>Few keys, so that commands meet each other's data.</summary>
    public static IReadOnlyList<string> Keys { get; } = ["k0", "k1", "k2", "k3"];

    /// <summary>Whether each server also restores the other's DUMP payloads.</summary>
    public virtual bool ExchangesDumps => true;

    protected Random Random => random;

    public abstract Step Next();

    /// <summary>A command that reads all of a key, to compare the servers' contents.</summary>
    public abstract Step ReadAll(string key);

    protected string Key() => Keys[random.Next(Keys.Count)];

    protected T OneOf<T>(params T[] choices) => choices[random.Next(choices.Length)];

    /// <summary>An integer from <paramref name="min"/> to <paramref name="max"/>, both included.</summary>
    protected string Number(int min, int max) => random.Next(min, max + 1).ToString(CultureInfo.InvariantCulture);

    /// <summary>The arguments, or none, with equal chance.</summary>
    protected string[] Maybe(params string[] arguments) => random.Next(2) == 0 ? arguments : [];

    /// <summary>From 1 to <paramref name="max"/> arguments.</summary>
    protected string[] Several(int max, Func<string> next) => SeveralGroups(max, () => [next()]);

    /// <summary>From 1 to <paramref name="max"/> groups of arguments, such as a field and its value.</summary>
    protected string[] SeveralGroups(int max, Func<string[]> next) =>
        [.. Enumerable.Range(0, random.Next(1, max + 1)).SelectMany(_ => next())];

    /// <summary>One of a few short strings; now and then one that is empty, binary, numeric or long.</summary>
    protected string Word() => random.Next(8) > 0
        ? OneOf("a", "b", "c", "d", "e", "f", "ab", "B")
        : OneOf("", "\0\u00ff\r\n", "7", "-300", "007", "5000000000", new string('w', 70));
}
