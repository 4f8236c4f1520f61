using System.Diagnostics.CodeAnalysis;

namespace KvStore.Protocol.Text;

/// <summary>Cuts whole lines of the text protocol into arguments of their own, for the client side.</summary>
public static class TextLine
{
    /// <summary>
    /// Splits <paramref name="line"/>, which carries no newline; false when it is malformed. An empty line gives
    /// no arguments.
    /// </summary>
    public static bool TrySplit(ReadOnlySpan<byte> line, out IReadOnlyList<byte[]> arguments) =>
        TrySplit(line, out arguments, out _);

    /// <summary>As above; <paramref name="fault"/> says in a few words what is malformed.</summary>
    public static bool TrySplit(
        ReadOnlySpan<byte> line, out IReadOnlyList<byte[]> arguments, [NotNullWhen(false)] out string? fault)
    {
        var copy = line.TrimEnd((byte)'\r').ToArray();
        var tokens = new TextTokenizer(copy);
        var split = new List<byte[]>();
        while (tokens.MoveNext())
            split.Add(copy.AsSpan(tokens.Offset, tokens.Length).ToArray());
        arguments = split;
        fault = tokens.IsUnbalanced ? "unbalanced quotes"
            : tokens.HasStrayCr ? "a carriage return (CR) between arguments"
            : null;
        return fault is null;
    }
}
