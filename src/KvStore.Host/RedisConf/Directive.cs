using System.Globalization;
using System.Text;
using System.Text.Unicode;
using KvStore.Commands.Views.Settings;
using KvStore.Hocon;
using KvStore.Protocol.Text;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>A line of a redis.conf, or a flag of Redis. Errors never quote its values, which may be secrets.</summary>
internal sealed class Directive(string name, IReadOnlyList<string> values, SourcePosition position)
{
    public string Name { get; } = name.ToLowerInvariant();

    public IReadOnlyList<string> Values => values;

    public SourcePosition Position => position;

    public bool IsFlag { get; init; }

    /// <summary>True if it comes from one of the <see cref="ImageVariables"/>, which count as flags.</summary>
    public bool IsVariable { get; init; }

    /// <summary>True if it comes from <c>REDIS_PASSWORD</c> or one of its other forms.</summary>
    public bool IsPasswordVariable => IsVariable && Position.Source.Contains("_PASSWORD", StringComparison.Ordinal);

    /// <summary>True if such a variable restricts access with it, so nothing may override it.</summary>
    public bool IsImageRestriction => IsVariable
        && (Name is "requirepass" or "aclfile" or "user" or "rename-command" or "bind" or "protected-mode"
            || Name.StartsWith("tls-", StringComparison.Ordinal) || (Name == "port" && values is ["0"]));

    /// <summary>The only value.</summary>
    public string Text => values is [var only]
        ? only
        : throw Error("takes one value; quote a value with spaces, and put a comment on a line of its own");

    /// <summary>The words of a list in lower case. Redis also accepts them as one quoted value.</summary>
    public string[] Words =>
        string.Join(' ', values).ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public bool IsYes => Choose(("yes", true), ("no", false));

    /// <summary>Splits a line, which is quoted like an inline command.</summary>
    public static string[] Split(string line, SourcePosition position)
    {
        if (!TextLine.TrySplit(Encoding.UTF8.GetBytes(line), out var words, out var fault))
            throw new HoconException(position, fault);
        return words.All(static word => Utf8.IsValid(word) && !word.Contains((byte)0))
            ? [.. words.Select(static word => Encoding.UTF8.GetString(word))]
            : throw new HoconException(position, "a value is not UTF-8 text; give a binary password as a user's #hash");
    }

    public bool IsHarmless(DirectiveRule rule) => rule.IsHarmless(string.Join(' ', Words));

    public bool IsLike(Directive other) =>
        Name == other.Name && values.SequenceEqual(other.Values, StringComparer.Ordinal);

    public int Number(int max = int.MaxValue) =>
        int.TryParse(Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw Error($"must be a whole number from 0 to {max}");

    public long Bytes(string? word = null) =>
        MemorySize.TryParse(word ?? Text, out var bytes) ? bytes : throw Error("needs a size, such as 256mb");

    public T Choose<T>(params (string Word, T Meaning)[] choices) =>
        Array.FindIndex(choices, c => c.Word.Equals(Text, StringComparison.OrdinalIgnoreCase)) is >= 0 and var index
            ? choices[index].Meaning
            : throw Error($"must be one of {string.Join(", ", choices.Select(static c => c.Word))}");

    public HoconException Error(string predicate) => new(position, $"{Name} {predicate}");
}
