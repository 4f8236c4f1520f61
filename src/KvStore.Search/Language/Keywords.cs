using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>The names of the schema's enumerations in FT.CREATE and FT.INFO.</summary>
internal static class Keywords
{
    public static string Of<T>(T value)
        where T : struct, Enum =>
        value is Metric.InnerProduct ? "IP" : value.ToString().ToUpperInvariant();

    public static T? Find<T>(string? keyword)
        where T : struct, Enum
    {
        foreach (var value in Enum.GetValues<T>())
        {
            if (Of(value).Equals(keyword, StringComparison.OrdinalIgnoreCase))
                return value;
        }
        return null;
    }

    public static T Read<T>(ArgumentReader reader, string option)
        where T : struct, Enum
    {
        var keyword = reader.Next(option);
        return Find<T>(keyword) ?? throw SearchException.Unsupported($"{option} {Literal.Excerpt(keyword)}");
    }
}
