using KvStore.Search.Model;

namespace KvStore.Search.Text;

/// <summary>The rules by which a value is split into tags.</summary>
internal static class Tags
{
    // Not char.IsWhiteSpace, which includes two bytes that occur inside UTF-8 characters.
    private const string Spaces = " \t\n\v\f\r";

    /// <summary>Adds the tags of a value to a list. A field without a separator does not trim its values.</summary>
    public static void Split(Field field, string value, List<string> tags)
    {
        if (field.Separator is not { } separator)
        {
            Add(value);
            return;
        }

        foreach (var part in value.AsSpan().Split(separator))
        {
            var tag = value.AsSpan(part).Trim(Spaces);
            Add(tag.Length == value.Length ? value : tag.ToString());
        }

        void Add(string tag)
        {
            if (tag.Length > 0 || field.IndexesEmpty)
                tags.Add(Fold(field, tag));
        }
    }

    public static string Fold(Field field, string tag) => field.IsCaseSensitive ? tag : Words.Fold(tag);
}
