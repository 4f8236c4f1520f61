using System.Runtime.InteropServices;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// The index of a text or tag field. Beside the postings it has a forward index: each document's terms in order. That
/// tests phrases, and tells an update which postings to change.
/// </summary>
/// <param name="schema">Gives the stop words.</param>
/// <param name="definition">The field.</param>
/// <param name="vocabulary">Has the terms and postings.</param>
/// <param name="position">The field's position among those that share the vocabulary.</param>
internal sealed class TermIndex(IndexSchema schema, Field definition, Vocabulary vocabulary, int position)
{
    /// <summary>Separates the words of two values, so that no phrase spans them.</summary>
    public const int Gap = -1;

    /// <summary>Sorting by text that is not SORTABLE must not cost a second copy of it.</summary>
    private const int MaxUnsortableBytes = 256;

    /// <summary>Keeps the sum of all lengths within a long.</summary>
    private const int MaxLengthWeight = 1 << 20;

    /// <summary>Buffers are not counted as memory, so those that a large document has grown are released.</summary>
    private const int MaxBufferItems = 4096;

    /// <summary>While one term changes, the postings of this many others are loaded.</summary>
    private const int Ahead = 3;

    [ThreadStatic]
    private static Buffers? s_spare;

    private readonly IReadOnlySet<string> _stopWords = Words.StopWords(schema);
    private readonly string _language = schema.Language;

    // For text, the fingerprint of the values. Then each term's id plus one, as a varint.
    private readonly Column _terms = new();
    private readonly int _headerBytes = definition.Type == FieldType.Text ? sizeof(long) : 0;

    // Only those that differ from the first term.
    private readonly Column _sortTexts = new();

    public Vocabulary Vocabulary => vocabulary;

    public int Position => position;

    /// <summary>What a word adds to a document's length. It is an integer, so that sums are exact.</summary>
    public long LengthWeight { get; } =
        definition.Type == FieldType.Text ? (long)Math.Clamp(definition.Weight, 1, MaxLengthWeight) : 0;

    /// <summary>Without a vocabulary that is shared.</summary>
    public long Bytes => (2 * Costs.ObjectBytes) + _terms.Bytes + _sortTexts.Bytes
        + (definition.Type == FieldType.Tag ? vocabulary.Bytes : 0);

    public TermReader TermsOf(int id) => new(_terms[id], _headerBytes);

    /// <summary><see cref="NameTable.None"/> if it has none.</summary>
    public int FirstTermOf(int id) => TermsOf(id) is var terms && terms.MoveNext() ? terms.Current : NameTable.None;

    public SharedText SortText(int id) => _sortTexts.Has(id) ? _sortTexts.Share(id)
        : FirstTermOf(id) is var term and >= 0 ? vocabulary.Terms.Names.Share(term)
        : default;

    /// <summary>Compares <see cref="SortText"/> with another text; null if the document has none.</summary>
    public int? CompareSortText(int id, SharedText text) =>
        _sortTexts.Has(id) ? SharedText.Compare(_sortTexts[id], text)
        : FirstTermOf(id) is var term and >= 0 ? SharedText.Compare(vocabulary.Terms.Names[term], text)
        : null;

    public void Prefetch(int id) => _terms.Prefetch(id);

    /// <summary>Whether a text field already has these values.</summary>
    public bool IsUnchanged(int id, string[] texts) =>
        HasHeader(id, texts, MemoryMarshal.AsBytes([Fingerprint.Of(texts)]));

    /// <summary>Replaces a document's values, and returns by how much its length has changed.</summary>
    public long Update(int id, string[] texts)
    {
        var header = MemoryMarshal.AsBytes([_headerBytes > 0 ? Fingerprint.Of(texts) : 0])[.._headerBytes];
        if (_headerBytes > 0 && HasHeader(id, texts, header))
            return 0;
        var buffers = Buffers.Take();
        foreach (var term in TermsOf(id))
            buffers.Before.Add(term);
        if (definition is { IsIndexed: true, Type: FieldType.Tag })
            ReadTags(texts, buffers.Tags, buffers.After);
        else if (definition.IsIndexed)
            ReadWords(texts, buffers.After);

        var after = CollectionsMarshal.AsSpan(buffers.After);
        Store(id, texts is [] ? [] : header, after);
        var sortText = texts is [var first, ..] ? ToSortText(first) : null;
        if (sortText is null || (after is [var start, ..] && vocabulary.Terms.Names.Compare(start, sortText) == 0))
            _sortTexts.Remove(id);
        else
            _sortTexts.SetText(id, sortText);
        var growth = Repost(id, CollectionsMarshal.AsSpan(buffers.Before), after, buffers.Changes);
        Buffers.Return(buffers);
        return growth * LengthWeight;
    }

    // Removes the leading occurrences of a term, and returns their number.
    private static int TakeRun(ref Span<int> terms, int term)
    {
        var count = 0;
        while (count < terms.Length && terms[count] == term)
            count++;
        terms = terms[count..];
        return count;
    }

    private bool HasHeader(int id, string[] texts, ReadOnlySpan<byte> header) =>
        texts is [] ? !_terms.Has(id) : _terms[id].StartsWith(header);

    private string ToSortText(string text) => definition switch
    {
        { IsSortable: true, IsUnnormalized: false, IsCaseSensitive: false } => Casing.Fold(text),
        { IsSortable: false, Type: FieldType.Text } => text[..Math.Min(text.Length, MaxUnsortableBytes)],
        _ => text,
    };

    private void ReadTags(string[] texts, List<string> tags, List<int> terms)
    {
        foreach (var text in texts)
            Tags.Split(definition, text, tags);
        tags.Sort(StringComparer.Ordinal);
        for (var i = 0; i < tags.Count; i++)
        {
            if (i == 0 || tags[i] != tags[i - 1])
                terms.Add(vocabulary.FindOrAdd(tags[i]));
        }
    }

    private void ReadWords(string[] texts, List<int> terms)
    {
        foreach (var text in texts)
        {
            if (terms.Count > 0)
                terms.Add(Gap);
            foreach (var word in text is "" && definition.IndexesEmpty ? [""] : Words.Enumerate(_language, text))
            {
                if (!_stopWords.Contains(word))
                    terms.Add(vocabulary.FindOrAdd(word));
            }
        }
    }

    private void Store(int id, ReadOnlySpan<byte> header, ReadOnlySpan<int> terms)
    {
        var (length, maxBytes) = (header.Length, header.Length + (terms.Length * (sizeof(int) + 1)));
        var bytes = maxBytes <= Packed.StackBytes ? stackalloc byte[maxBytes] : new byte[maxBytes];
        header.CopyTo(bytes);
        foreach (var term in terms)
            Packed.Write(bytes, ref length, term + 1);
        _terms.SetOrRemove(id, bytes[..length]);
    }

    // Only the terms whose count differs cost a change. Returns the sum of the differences.
    private int Repost(int id, Span<int> before, Span<int> after, List<(int Term, int Count)> changes)
    {
        before.Sort();
        after.Sort();
        var growth = 0;
        while (!before.IsEmpty || !after.IsEmpty)
        {
            var term = Math.Min(before.IsEmpty ? int.MaxValue : before[0], after.IsEmpty ? int.MaxValue : after[0]);
            var (old, count) = (TakeRun(ref before, term), TakeRun(ref after, term));
            if (term == Gap || old == count)
                continue;
            changes.Add((term, count));
            growth += count - old;
        }

        for (var i = changes.Count > Ahead ? -Ahead : 0; i < changes.Count; i++)
        {
            if (i + Ahead < changes.Count)
                vocabulary.Postings.Prefetch(changes[i + Ahead].Term, id);
            if (i >= 0)
                vocabulary.Post(changes[i].Term, new(id, position, changes[i].Count));
        }

        return growth;
    }

    /// <summary>A document's terms and gaps.</summary>
    public ref struct TermReader(ReadOnlySpan<byte> bytes, int at)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;
        private int _at = at;

        public int Current { get; private set; }

        /// <summary>The cost of reading and looking up all of them.</summary>
        public readonly int Steps => 1 + (_bytes.Length / 4);

        public readonly TermReader GetEnumerator() => this;

        public bool MoveNext()
        {
            if (_at >= _bytes.Length)
                return false;
            Current = (int)Packed.Read(_bytes, ref _at) - 1;
            return true;
        }
    }

    /// <summary>They belong to a thread, because there may be thousands of small indexes.</summary>
    private sealed record Buffers(List<int> Before, List<int> After, List<string> Tags, List<(int, int)> Changes)
    {
        public static Buffers Take()
        {
            (var buffers, s_spare) = (s_spare, null);
            return buffers ?? new([], [], [], []);
        }

        public static void Return(Buffers buffers)
        {
            var (before, after, tags, changes) = buffers;
            s_spare = before.Count + after.Count + tags.Count <= MaxBufferItems ? buffers : null;
            before.Clear();
            after.Clear();
            tags.Clear();
            changes.Clear();
        }
    }
}
