using System.Globalization;

namespace KvStore.Serving.Views.Health;

/// <summary>The fields of an <see cref="InfoText"/>. A field that a node lacks is null.</summary>
public sealed class InfoFields
{
    private readonly Dictionary<string, string> _fields = new(StringComparer.Ordinal);

    /// <summary>Reads the text, and ignores lines that are not fields.</summary>
    public InfoFields(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        foreach (var line in text.Split('\n'))
        {
            if (line.TrimEnd('\r').Split(':', 2) is [var name, var value])
                _fields[name] = value;
        }
    }

    /// <summary>A field's text.</summary>
    public string? this[string name] => _fields.GetValueOrDefault(name);

    /// <summary>A field's whole number; null if it is not one.</summary>
    public long? Number(string name) =>
        long.TryParse(this[name], CultureInfo.InvariantCulture, out var number) ? number : null;
}
