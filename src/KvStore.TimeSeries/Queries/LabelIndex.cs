using KvStore.Core.Memory;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>
/// An inverted index from labels to the series of one database. A key that may have changed is only marked as stale,
/// and is a candidate of every query until its labels are read again.
/// </summary>
internal sealed class LabelIndex
{
    // The objects and hash table entries of a series, of each of its labels, of a distinct label, and of a stale key.
    private const int SeriesBytes = 170;
    private const int LabelBytes = 50;
    private const int PostingsBytes = 320;
    private const int StaleBytes = 70;

    private const int CandidatesPerStep = 256;

    private readonly Dictionary<byte[], IndexedSeries> _series = new(BytesComparer.Instance);
    private readonly Dictionary<(string Name, string Value), Postings> _postings = [];
    private readonly HashSet<byte[]> _stale = new(BytesComparer.Instance);

    // The same keys, oldest first. Taking one from the set itself would search its free entries.
    private readonly Queue<byte[]> _staleInOrder = [];

    /// <summary>About the memory that it takes.</summary>
    public long SizeBytes { get; private set; }

    public int StaleCount => _stale.Count;

    public bool Contains(ReadOnlySpan<byte> key) => _series.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    public void MarkStale(ReadOnlySpan<byte> key)
    {
        if (_stale.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key))
            return;
        var copy = key.ToArray();
        _stale.Add(copy);
        _staleInOrder.Enqueue(copy);
        SizeBytes += StaleBytes + key.Length;
    }

    /// <summary>Reads the labels of the oldest stale key, if there is one. It stays stale if the read throws.</summary>
    public void RefreshOldest(Func<byte[], Labels> labelsOf)
    {
        if (!_staleInOrder.TryPeek(out var key))
            return;
        var labels = labelsOf(key);
        _stale.Remove(_staleInOrder.Dequeue());
        SizeBytes -= StaleBytes + key.Length;
        Remove(key);
        if (labels.Count > 0)
            Add(key, labels);
    }

    /// <summary>
    /// The keys that may match now, with null between steps. Later changes of the index do not affect the result.
    /// </summary>
    public IEnumerable<byte[]?> Candidates(LabelFilters filters)
    {
        var rarest = filters.RequiredLabels().Select(PostingsOf)
            .MinBy(static all => all.Sum(static p => p.Series.Count));
        IndexedSeries[] indexed = rarest is null
            ? [.. _series.Values]
            : [.. rarest.SelectMany(static postings => postings.Series)];
        return Matching(indexed, filters).Concat([.. _staleInOrder]);
    }

    private static IEnumerable<byte[]?> Matching(IndexedSeries[] indexed, LabelFilters filters)
    {
        for (var i = 0; i < indexed.Length; i++)
        {
            if (filters.Matches(indexed[i].Labels))
                yield return indexed[i].Key;
            if ((i + 1) % CandidatesPerStep == 0)
                yield return null;
        }
    }

    private List<Postings> PostingsOf(IEnumerable<(string Name, string Value)> labels) =>
        [.. labels.Select(label => _postings.GetValueOrDefault(label)).OfType<Postings>()];

    private void Add(byte[] key, Labels labels)
    {
        var series = _series[key] = new(key, labels);
        SizeBytes += series.SizeBytes;
        for (var i = 0; i < labels.Count; i++)
        {
            if (!_postings.TryGetValue(labels[i], out var postings))
            {
                _postings[labels[i]] = postings = new(labels[i]);
                SizeBytes += postings.SizeBytes;
            }
            postings.Series.Add(series);
            // All series with this label share its strings.
            labels[i] = postings.Label;
        }
    }

    private void Remove(byte[] key)
    {
        if (!_series.Remove(key, out var series))
            return;
        SizeBytes -= series.SizeBytes;
        foreach (var label in series.Labels.Distinct())
        {
            var postings = _postings[label];
            postings.Series.Remove(series);
            if (postings.Series.Count > 0)
                continue;
            _postings.Remove(label);
            SizeBytes -= postings.SizeBytes;
        }
    }

    private sealed class IndexedSeries(byte[] key, Labels labels)
    {
        public byte[] Key => key;

        public Labels Labels => labels;

        public long SizeBytes => SeriesBytes + key.Length + (LabelBytes * labels.Count);
    }

    private sealed class Postings((string Name, string Value) label)
    {
        public (string Name, string Value) Label => label;

        public HashSet<IndexedSeries> Series { get; } = [];

        public long SizeBytes => PostingsBytes + (sizeof(char) * (label.Name.Length + label.Value.Length));
    }
}
