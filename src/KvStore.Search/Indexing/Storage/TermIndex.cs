using System.Runtime.InteropServices;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>The index of one tag field, or of all text fields, because BM25 counts a word across them.</summary>
internal sealed class TermIndex(IndexSchema schema, Field[] fields)
{
    /// <summary>Separates the words of two values in a row, so that no phrase spans them.</summary>
    public const int Gap = -1;

    /// <summary>Sorting by text that is not SORTABLE must not cost a second copy of it.</summary>
    private const int MaxUnsortableBytes = 256;

    /// <summary>Keeps the sum of all lengths within a long.</summary>
    private const int MaxLengthWeight = 1 << 20;

    /// <summary>Buffers are not counted as memory, so those that a large document has grown are released.</summary>
    private const int MaxBufferItems = 1024;

    private readonly IReadOnlySet<string> _stopWords = Words.StopWords(schema);
    private readonly List<int> _before = [];
    private readonly List<int> _after = [];
    private readonly List<string> _tags = [];

    public Vocabulary Vocabulary { get; } =
        new(fields is [{ Type: FieldType.Tag }] ? null : schema.Language);

    public Field[] Fields { get; set; } = fields;

    public long Bytes => Vocabulary.Bytes;

    public string? SortText(Row row, Field field) => row.SortText(field.Ordinal) ?? FirstTerm(row, field);

    /// <summary>Replaces the row's terms, and returns the weighted number of its words.</summary>
    public long Update(Row row, FieldValues[] values)
    {
        long length = 0;
        foreach (var field in Fields)
        {
            var (texts, start) = (values[field.Ordinal].Texts, _after.Count);
            if (field is { IsIndexed: true, Type: FieldType.Tag })
                ReadTags(field, texts);
            else if (field.IsIndexed)
                length += ReadWords(field, texts) * (long)Math.Clamp(field.Weight, 1, MaxLengthWeight);
            ReadOnlySpan<int> terms = CollectionsMarshal.AsSpan(_after)[start..];
            _before.AddRange(row.Terms(field.Ordinal));
            if (!terms.SequenceEqual(row.Terms(field.Ordinal)))
                row.Set(field.Ordinal, terms);

            var sortText = texts is [var first, ..] ? ToSortText(field, first) : null;
            if (sortText == FirstTerm(row, field))
                row.SortText(field.Ordinal) = null;
            else if (sortText != row.SortText(field.Ordinal))
                row.SortText(field.Ordinal) = sortText;
        }

        Repost(row.Id, CollectionsMarshal.AsSpan(_before), CollectionsMarshal.AsSpan(_after));
        Reset(_before);
        Reset(_after);
        return length;
    }

    private static string ToSortText(Field field, string text) => field switch
    {
        { IsSortable: true, IsUnnormalized: false } => Tags.Fold(field, text),
        { IsSortable: false, Type: FieldType.Text } => text[..Math.Min(text.Length, MaxUnsortableBytes)],
        _ => text,
    };

    private static void Reset<T>(List<T> buffer)
    {
        buffer.Clear();
        if (buffer.Capacity > MaxBufferItems)
            buffer.Capacity = 0;
    }

    private string? FirstTerm(Row row, Field field) =>
        row.Terms(field.Ordinal) is [var id, ..] ? Vocabulary[id].Text : null;

    private void ReadTags(Field field, string[] texts)
    {
        foreach (var text in texts)
            Tags.Split(field, text, _tags);
        _tags.Sort(StringComparer.Ordinal);
        for (var i = 0; i < _tags.Count; i++)
        {
            if (i == 0 || _tags[i] != _tags[i - 1])
                _after.Add(Vocabulary.FindOrAdd(_tags[i]).Id);
        }

        Reset(_tags);
    }

    private int ReadWords(Field field, string[] texts)
    {
        var count = 0;
        foreach (var text in texts)
        {
            if (count > 0)
                _after.Add(Gap);
            foreach (var word in text.Length == 0 && field.IndexesEmpty ? [""] : Words.Enumerate(text))
            {
                if (_stopWords.Contains(word))
                    continue;
                _after.Add(Vocabulary.FindOrAdd(word).Id);
                count++;
            }
        }

        return count;
    }

    // Only the terms that came or went cost a change.
    private void Repost(int document, Span<int> before, Span<int> after)
    {
        if (before.SequenceEqual(after))
            return;
        before.Sort();
        after.Sort();
        for (var i = 0; i < after.Length; i++)
        {
            if (IsOnlyIn(after, i, before))
                Vocabulary.Post(after[i], document);
        }

        for (var i = 0; i < before.Length; i++)
        {
            if (IsOnlyIn(before, i, after))
                Vocabulary.Unpost(before[i], document);
        }
    }

    // True for the first occurrence of a term that the other sorted list lacks.
    private static bool IsOnlyIn(ReadOnlySpan<int> terms, int at, ReadOnlySpan<int> others) =>
        terms[at] != (at == 0 ? Gap : terms[at - 1]) && others.BinarySearch(terms[at]) < 0;
}
