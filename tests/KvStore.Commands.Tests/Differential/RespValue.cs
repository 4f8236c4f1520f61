using System.Globalization;

namespace KvStore.Commands.Tests.Differential;

/// <summary>A parsed RESP2 or RESP3 reply. Two replies are the same if they print the same.</summary>
/// <param name="Type">Its first byte, such as <c>$</c> or <c>*</c>.</param>
/// <param name="Text">A scalar's content, as Latin-1; null for an aggregate or a null.</param>
/// <param name="Items">An aggregate's elements, in which a map's keys and values alternate; otherwise null.</param>
internal sealed record RespValue(char Type, string? Text = null, IReadOnlyList<RespValue>? Items = null)
{
    public bool IsError => Type == '-';

    /// <summary>The scalars in it, depth first.</summary>
    public IEnumerable<string> Texts => Items?.SelectMany(static item => item.Texts) ?? (Text is null ? [] : [Text]);

    public static RespValue Read(TextReader input)
    {
        var line = input.ReadLine() ?? throw new EndOfStreamException("The reply is incomplete.");
        var (type, rest) = (line[0], line[1..]);
        if (type is not ('$' or '=' or '*' or '~' or '%' or '>'))
            return new(type, type == '_' ? null : rest);
        var length = int.Parse(rest, CultureInfo.InvariantCulture);
        if (length < 0)
            return new(type);
        var count = type == '%' ? 2 * length : length;
        if (type is not ('$' or '='))
            return new(type, Items: [.. Enumerable.Range(0, count).Select(_ => Read(input))]);
        var text = new char[length + 2];
        input.ReadBlock(text).ShouldBe(text.Length);
        return new(type, new string(text, 0, length));
    }

    /// <summary>Sorts an aggregate's elements, in groups of <paramref name="groupSize"/>.</summary>
    public RespValue Sorted(int groupSize = 1) => Items is null ? this : this with
    {
        Items =
        [
            .. Items.Chunk(groupSize)
                .OrderBy(static group => string.Join<RespValue>(' ', group), StringComparer.Ordinal)
                .SelectMany(static group => group),
        ],
    };

    /// <summary>Keeps the types and counts, and drops the content of everything but errors.</summary>
    public RespValue Shape() => IsError ? this
        : new(Type, Text is null ? null : "?", Items?.Select(static item => item.Shape()).ToList());

    public static string Quote(string text) => $"\"{string.Concat(text.Select(Escape))}\"";

    public override string ToString() =>
        Type + (Items is not null ? $"[{string.Join(' ', Items)}]" : Text is null ? "null" : Quote(Text));

    private static string Escape(char c) => c is < ' ' or > '~' or '"' or '\\' ? $"\\x{(int)c:x2}" : $"{c}";
}
