using System.Globalization;

namespace KvStore.Commands.Views.Settings;

/// <summary>
/// One setting under the name that Redis gives it, for <c>CONFIG GET</c> and <c>CONFIG SET</c>. It holds no value: it
/// reads it where it takes effect, and writes it there. Used on the store's turn.
/// </summary>
public sealed class Setting
{
    /// <summary>What Redis says of a setting that only a start can change.</summary>
    public const string Immutable = "can't set immutable config";

    private readonly Func<string> _read;
    private readonly Func<string, string?>? _write;
    private Func<string, string>? _text;

    /// <summary>Creates a setting.</summary>
    /// <param name="name">Redis's name, in lower case.</param>
    /// <param name="read">Its value as <c>CONFIG GET</c> answers it.</param>
    /// <param name="write">
    /// Changes it, and answers null; or why not, in Redis's words, and then nothing has changed. Null for a setting
    /// that only a start can change.
    /// </param>
    public Setting(string name, Func<string> read, Func<string, string?>? write = null)
    {
        Name = name;
        _read = read;
        _write = write;
    }

    /// <summary>Redis's name, in lower case.</summary>
    public string Name { get; }

    /// <summary>The name under which the cluster keeps its value; null for a setting of one node.</summary>
    public string? SharedName { get; private set; }

    /// <summary>Its path in a configuration file; null where it has none.</summary>
    public string? Path { get; private set; }

    /// <summary>
    /// For values that only work together, such as a certificate and its key: runs once CONFIG SET has changed them
    /// all, and returns null, or why it has left everything as it was.
    /// </summary>
    public Func<string?>? Commit { get; init; }

    internal bool CanChange => _write is not null;

    /// <summary>The value.</summary>
    public string Value => _read();

    /// <summary>The line of a configuration file that says the same; null where no line does.</summary>
    public string? Line => Path is null ? null : $"{Path} = {_text!(Value)}";

    /// <summary>A value that describes the store, and never changes.</summary>
    public static Setting Fixed(string name, string value) => new(name, () => value);

    /// <summary>A whole number.</summary>
    public static Setting Number(string name, long min, long max, Func<long> read, Action<long> write) => new(
        name,
        () => read().ToString(),
        text =>
        {
            if (!long.TryParse(text, NumberStyles.AllowLeadingSign, null, out var value))
                return "argument couldn't be parsed into an integer";
            if (value < min || value > max)
                return $"argument must be between {min} and {max} inclusive";
            write(value);
            return null;
        });

    /// <summary>A number of bytes, which may be written with a unit: <c>100mb</c>.</summary>
    public static Setting Memory(string name, Func<long> read, Action<long> write) => new(
        name,
        () => read().ToString(),
        text =>
        {
            if (!MemorySize.TryParse(text, out var value))
                return "argument must be a memory value";
            write(value);
            return null;
        });

    /// <summary>One of a few words.</summary>
    public static Setting Choice(
        string name, IReadOnlyList<string> words, Func<string> read, Action<string> write) => new(
        name,
        read,
        text =>
        {
            if (words.FirstOrDefault(w => string.Equals(w, text, StringComparison.OrdinalIgnoreCase)) is not { } word)
                return "argument(s) must be one of the following: " + string.Join(", ", words);
            write(word);
            return null;
        });

    /// <summary>Says under which path a configuration file has the setting.</summary>
    /// <param name="path">The path.</param>
    /// <param name="text">The value as the file has it; null where it is the same.</param>
    public Setting In(string path, Func<string, string>? text = null)
    {
        (Path, _text) = (path, text ?? (static value => value));
        return this;
    }

    /// <summary>Makes it a setting of the whole cluster.</summary>
    /// <param name="name">The name that all of its aliases share; null for its own.</param>
    public Setting Shared(string? name = null)
    {
        SharedName = name ?? Name;
        return this;
    }

    /// <summary>
    /// Changes the value; or answers why not, in Redis's words. One that only a start can change takes the value that
    /// it has, so that clients which set all they need before they begin can begin.
    /// </summary>
    public string? Change(string value)
    {
        if (_write is not null)
            return _write(value);
        return string.Equals(value, Value, StringComparison.OrdinalIgnoreCase) ? null : Immutable;
    }
}
