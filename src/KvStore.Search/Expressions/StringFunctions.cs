using System.Buffers;
using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>Functions on byte strings. Offsets count bytes, and only ASCII letters have a case.</summary>
internal static class StringFunctions
{
    public static string? SwapCase(string? text, Func<char, bool> isSwapped) =>
        text is null ? null : string.Concat(text.Select(c => isSwapped(c) ? (char)(c ^ ('a' - 'A')) : c));

    /// <summary>A negative offset or length counts from the end.</summary>
    public static string Slice(string text, int offset, int length)
    {
        var start = Math.Clamp(offset < 0 ? text.Length + offset : offset, 0, text.Length);
        var rest = text.Length - start;
        return text.Substring(start, Math.Clamp(length < 0 ? rest + length : length, 0, rest));
    }

    /// <summary><c>contains(text, part)</c>. Occurrences may overlap.</summary>
    public static Value CountOccurrences(Value[] args, Allowance allowance)
    {
        var (text, part) = (args[0].RequireText(), args[1].RequireText());
        if (part.Length == 0)
            return text.Length + 1;
        var count = 0;
        for (var at = text.IndexOf(part[0]); at >= 0; at = text.IndexOf(part[0], at + 1))
        {
            var common = text.AsSpan(at).CommonPrefixLength(part);
            allowance.Spend(1 + (common / 64));
            if (common == part.Length)
                count++;
        }
        return count;
    }

    /// <summary><c>format(template, value…)</c>, with <c>%s</c> and <c>%%</c>.</summary>
    public static Value Format(Value[] args, Allowance allowance)
    {
        var next = 1;
        return Expand(args[0].RequireText(), allowance, specifier => specifier switch
        {
            '%' => "%",
            not 's' => throw SearchException.Unsupported($"%{specifier} in format()"),
            _ when next == args.Length => throw new SearchException("ERR Not enough arguments for format"),
            _ => args[next++] is { Exists: true } value ? value.ToString() : "(null)",
        });
    }

    /// <summary><c>split(text, separators, padding)</c>. Empty parts are dropped.</summary>
    public static Value Split(Value[] args, Allowance allowance)
    {
        var text = args[0].RequireText().AsSpan();
        var separators = SearchValues.Create(args.Length > 1 ? args[1].RequireText() : ",");
        var padding = SearchValues.Create(args.Length > 2 ? args[2].RequireText() : " ");
        var parts = new List<Value>();
        foreach (var range in text.SplitAny(separators))
        {
            allowance.Allocate(Value.InlineBytes + Value.HeaderBytes);
            var part = text[range];
            if (part.IndexOfAnyExcept(padding) is >= 0 and var start)
                parts.Add(part[start..(part.LastIndexOfAnyExcept(padding) + 1)].ToString());
        }
        return parts.ToArray();
    }

    /// <summary>Replaces each % and the character after it.</summary>
    private static string Expand(string template, Allowance allowance, Func<char, string> replace)
    {
        var text = new StringBuilder();
        for (var i = 0; i < template.Length; i++)
        {
            if (template[i] != '%')
            {
                text.Append(template[i]);
                continue;
            }
            if (++i == template.Length)
                throw new SearchException("ERR a format may not end with a single %");
            var part = replace(template[i]);
            allowance.Allocate(2L * part.Length);
            text.Append(part);
        }
        return text.ToString();
    }
}
