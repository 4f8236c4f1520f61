using KvStore.Core.Replication.Facets;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// Walks over the live entries of a replica for a backup: in each range the members, and then the strings of each
/// database. A string is read in one step, whatever its form, so it is neither torn nor missed if it changes form
/// during the walk. Only the chunks beyond <see cref="ReplicaData.LongestPlainBytes"/> are read as members.
/// </summary>
/// <param name="data">The replica.</param>
/// <param name="output">Receives the entries.</param>
/// <param name="format">The format of the backup. A string that can be plain is so if the format has no chunks.</param>
/// <param name="onlyRange">The range to walk; null for all.</param>
public sealed class BackupWalk(ReplicaData data, IEntryVisitor output, long format, int? onlyRange = null)
    : IEntryVisitor, IKeyVisitor
{
    /// <summary>A step over keys that finds none has passed about as many buckets as this many other steps.</summary>
    private const int CostOfEmptyStep = 400;

    // Pass 0 has the members, and the others one database each.
    private const int Passes = 1 + StorageKey.Databases;

    private readonly List<byte[]> _chunked = [];
    private byte[] _name = [];
    private int _range = onlyRange ?? 0;
    private int _pass;
    private ulong _within;
    private bool _hasFoundKey;

    /// <summary>True after the last step.</summary>
    public bool IsOver => _range > (onlyRange ?? RangeSet.Ranges - 1);

    /// <summary>The position, from which another walk can go on; 0 at the start and the end.</summary>
    public UInt128 Cursor
    {
        get => IsOver ? 0 : ((((UInt128)_within * Passes) + (uint)_pass) * RangeSet.Ranges) + (uint)_range;
        init
        {
            var rest = value / RangeSet.Ranges;
            _range = onlyRange ?? (int)(value % RangeSet.Ranges);
            (_pass, _within) = ((int)(rest % Passes), (ulong)(rest / Passes));
        }
    }

    private int ChunksWithKey => Chunks.CountFor(data.LongestPlainBytes);

    /// <summary>Visits the next few entries. Returns the cost, which is 1 for a step that finds one entry.</summary>
    public int Step()
    {
        var (visitor, cursor) = (this, (_within * RangeSet.Ranges) + (uint)_range);
        _hasFoundKey = false;
        cursor = _pass == 0
            ? data.Scan(cursor, budget: 1, ref visitor)
            : data.Keyspace.ScanKeys(cursor, budget: 1, _pass - 1, data.NowMs, ref visitor, stops: RangeSet.All);
        foreach (var key in _chunked)
            VisitChunked(key);
        _chunked.Clear();
        _within = cursor % RangeSet.Ranges == (uint)_range ? cursor / RangeSet.Ranges : 0;
        if (_within != 0)
            return _pass == 0 || _hasFoundKey ? 1 : CostOfEmptyStep;
        (_range, _pass) = _pass + 1 == Passes ? (_range + 1, 0) : (_range, _pass + 1);
        return 1;
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var name = StorageKey.Parse(key);
        // The last step of a range may run on into the next.
        if (name.IsMember && Slot.Of(key) / RangeSet.SlotsPerRange == _range
            && (name.Collection != KeyType.Chunks || Chunks.NumberOf(name.Member) >= ChunksWithKey))
            output.Visit(key, entry);
    }

    void IKeyVisitor.Visit(ReadOnlySpan<byte> key, KeyType type)
    {
        _hasFoundKey = true;
        var name = new StorageKey(_pass - 1, key).In(ref _name);
        // Reading chunks may expire some, which a visitor must not do.
        if (type == KeyType.Chunks)
            _chunked.Add(name.ToArray());
        else if (type == KeyType.String && data.TryGetOwn(name, out var entry))
            output.Visit(name, entry);
    }

    private void VisitChunked(byte[] key)
    {
        var value = data.ChunkedString(key);
        var version = data.NewestVersion(key);
        if (value.Length <= data.LongestPlainBytes && (!value.IsSparse || format < BackupFormat.Version))
        {
            output.Visit(key, new(version, EntryKind.Value, value.ExpiresAtMs, value.Value));
            return;
        }
        var owner = StorageKey.Parse(key);
        var (number, chunk) = (new byte[Chunks.NameBytes], new byte[Chunks.Bytes]);
        for (var at = value.NextChunk(0); at < ChunksWithKey; at = value.NextChunk(at + 1))
        {
            var name = new StorageKey(owner.Database, owner.Key, KeyType.Chunks, Chunks.NameOf(at, number));
            var bytes = value.ReadChunk(at, chunk);
            output.Visit(name.In(ref _name), new(version, EntryKind.Value, value.ExpiresAtMs, bytes));
        }
    }
}
