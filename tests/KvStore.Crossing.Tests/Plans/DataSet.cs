using System.Text.RegularExpressions;

namespace KvStore.Crossing.Tests.Plans;

/// <summary>Keys of one type and size, which a plan creates and works on together.</summary>
/// <param name="Prefix">The beginning of each key. It may be a hash tag.</param>
/// <param name="Kind">Their type.</param>
/// <param name="Database">Their database.</param>
/// <param name="Keys">How many there are.</param>
/// <param name="Members">The members of each.</param>
/// <param name="ValueBytes">The length of each member's value.</param>
internal sealed partial record DataSet(
    string Prefix, DataKind Kind, int Database, int Keys, int Members, int ValueBytes)
{
    public const int MaxValueBytes = 100_000;

    /// <summary>Every value is a piece of this.</summary>
    private static readonly string Text = new(new Random(1).GetItems<char>("abcdefghijklmnop ", 2 * MaxValueBytes));

    public long Values => (long)Keys * Members;

    public long Bytes => Values * ValueBytes;

    public bool HasTag => Prefix.StartsWith('{');

    public string KeyOf(int number) => $"{Prefix}{number}";

    /// <summary>The commands of a line of <see cref="DataKind"/>, for one key and member.</summary>
    public IEnumerable<string[]> Commands(string line, int key, int member = 1) => line.Split(" ; ")
        .Select(command => Array.ConvertAll(command.Split(' '), word => Expand(word, key, member)));

    /// <summary>Another key in the same slot.</summary>
    public string TwinOf(int key) => HasTag ? $"{KeyOf(key)}:2" : $"{{{KeyOf(key)}}}:2";

    public override string ToString() =>
        $"{Prefix}* in database {Database}: {Keys} of {Kind.Name}, each with {Members} of {ValueBytes} bytes";

    private string Expand(string word, int key, int member) => word switch
    {
        "K" => KeyOf(key),
        "{K}2" => TwinOf(key),
        "N" => $"{member}",
        "V" => ValueOf(key, member),
        "DOCUMENT" => $$"""{"n":0,"text":"{{ValueOf(key, member)}}"}""",
        "P" => Prefix,
        "set=P" => $"set={Prefix}",
        ['"', .., '"'] => Escape().Replace(word[1..^1], static hex => $"{(char)Convert.ToByte(hex.Value[2..], 16)}"),
        _ => word,
    };

    private string ValueOf(int key, int member)
    {
        var name = $"{key}:{member}:";
        var start = (int)(((key * 7919L) + (member * 104_729L)) % MaxValueBytes);
        return string.Concat(name, Text.AsSpan(start, Math.Max(ValueBytes - name.Length, 0)));
    }

    [GeneratedRegex(@"\\x..", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Escape();
}
