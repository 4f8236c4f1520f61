using System.Buffers;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// Walks over the live entries of a replica for a backup: in each range the members, and then the strings.
/// A string is read in one step, whatever its form and length, so it is never torn or cut, nor missed if it
/// changes form during the walk. A chunked one is copied into <see cref="StringPart"/>s, which the next steps visit.
/// </summary>
/// <param name="data">The replica.</param>
/// <param name="output">Receives the entries.</param>
/// <param name="onlyRange">The range to walk; null for all.</param>
public sealed class BackupWalk(ReplicaData data, IEntryVisitor output, int? onlyRange = null)
    : IEntryVisitor, IKeyVisitor
{
    /// <summary>A step over keys that finds none has passed about as many buckets as this many other steps.</summary>
    private const int CostOfEmptyStep = 400;

    // Pass 0 has the members, and pass 1 the strings.
    private const int Passes = 2;

    // A cursor is a position, and above it the ticket of the parts that are left, or 0.
    private const int PositionBits = 80;

    /// <summary>After this many bytes, a step of a walk that <see cref="IsStill"/> leaves the rest for later.</summary>
    private const int BytesPerStep = 1024 * 1024;

    private readonly Queue<byte[]> _chunked = [];
    private readonly Queue<(byte[] Name, byte[] StorageKey, long ExpiresAtMs)> _postponed = [];
    private readonly ArrayBufferWriter<byte> _part = new();
    private Queue<CopiedEntry> _parts = [];
    private int _range = onlyRange ?? 0;
    private int _pass;
    private ulong _within;
    private bool _hasFoundKey;
    private long _stepBytes;

    // Set in a walk that only looks ahead for another.
    private BackupFetch? _ahead;

    // The next chunk of the first chunked string, and the number of its next part.
    private (int Chunk, int Part) _next;

    /// <summary>A further bound on the size of a part, which must fit in a reply and in a request.</summary>
    public int PartBytes { get; init; } = StringPart.MaxBytes;

    /// <summary>True if nothing is written during the walk. Long values are then read only in their own step.</summary>
    public bool IsStill { get; init; }

    /// <summary>True after the last step.</summary>
    public bool IsOver => !HasParts && _chunked.Count + _postponed.Count == 0 && IsPastLastRange;

    /// <summary>Whether parts were read that have not been visited.</summary>
    public bool HasParts => _parts.Count > 0;

    private bool IsPastLastRange => _range > (onlyRange ?? RangeSet.Ranges - 1);

    /// <summary>Ends this walk, and returns the cursor from which another can go on; 0 at the end.</summary>
    public UInt128 Suspend(Copies copies)
    {
        var position = IsPastLastRange
            ? 0
            : ((((UInt128)_within * Passes) + (uint)_pass) * RangeSet.Ranges) + (uint)_range;
        if (!HasParts)
            return position;
        // Random, so that the ticket of another node or of an earlier process finds nothing.
        var ticket = (uint)data.NextRandom() | 1;
        copies.Unsent.Keep(ticket, _parts);
        return position | ((UInt128)ticket << PositionBits);
    }

    /// <summary>Goes to a cursor; 0 is the start. False if it is within a string whose copy is gone.</summary>
    public bool TryResume(UInt128 cursor, Copies copies)
    {
        var (ticket, position) = UInt128.DivRem(cursor, UInt128.One << PositionBits);
        var rest = position / RangeSet.Ranges;
        _range = ticket != 0 && position == 0 ? RangeSet.Ranges : onlyRange ?? (int)(position % RangeSet.Ranges);
        (_pass, _within) = ((int)(rest % Passes), (ulong)(rest / Passes));
        _parts = copies.Unsent.Take((uint)ticket) ?? [];
        return ticket == 0 || HasParts;
    }

    /// <summary>Begins to read the cold values of the next steps. Returns what to wait for, or null.</summary>
    /// <param name="ahead">Reads them.</param>
    /// <param name="bytes">How far to look, in bytes of entries.</param>
    /// <param name="cost">The same in the cost of steps.</param>
    public Wait? FetchAhead(BackupFetch ahead, long bytes, int cost)
    {
        var walk = new BackupWalk(data, output, onlyRange)
        {
            _range = _range, _pass = _pass, _within = _within, _ahead = ahead,
        };
        while (!walk.IsOver && ahead.Bytes < bytes && cost > 0)
            cost -= walk.Step();
        return ahead.Wait;
    }

    /// <summary>Visits the next few entries. Returns the cost, which is 1 for a step that finds one entry.</summary>
    public int Step()
    {
        if (_parts.TryDequeue(out var part))
        {
            output.Visit(part.Name, new(part.Version, EntryKind.Value, part.ExpiresAtMs, part.Value));
            return 1;
        }
        if (_postponed.TryDequeue(out var postponed))
        {
            if (data.Keyspace.TryGet(postponed.StorageKey, out var entry) && entry.Kind == EntryKind.Value)
                output.Visit(postponed.Name, entry.WithDeadline(postponed.ExpiresAtMs));
            return 1;
        }
        if (_chunked.Count > 0)
        {
            ReadPart();
            return 1;
        }
        var (visitor, cursor) = (this, (_within * RangeSet.Ranges) + (uint)_range);
        (_hasFoundKey, _stepBytes) = (false, 0);
        cursor = _pass == 0
            ? data.Scan(cursor, budget: 1, ref visitor)
            : data.Keyspace.ScanKeys(
                cursor, budget: 1, Keyspace.AllDatabases, data.NowMs, ref visitor, stops: RangeSet.All);
        while (!IsStill && _chunked.Count > 0)
            ReadPart();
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
        if (name.IsMember && name.Collection != KeyType.Chunks && Slot.Of(key) / RangeSet.SlotsPerRange == _range)
            Show(ExpiringField.Join(key, data.Live.FieldDeadlineOf(key)), key, entry);
    }

    void IKeyVisitor.Visit(ReadOnlySpan<byte> key, KeyType type)
    {
        _hasFoundKey = true;
        // Reading chunks may expire some, which a visitor must not do.
        if (type == KeyType.Chunks && _ahead is not null)
            _ahead.AddChunks(key);
        else if (type == KeyType.Chunks)
            _chunked.Enqueue(key.ToArray());
        else if (type == KeyType.String && data.Live.TryGetOwn(key, out var entry))
            Show(key, key, entry);
    }

    // A page or a bucket with cold values may stand for very many bytes.
    private void Show(ReadOnlySpan<byte> name, ReadOnlySpan<byte> storageKey, in EntryView entry)
    {
        if (_ahead is not null)
        {
            _ahead.Add(storageKey, entry);
            return;
        }
        if (IsStill && _stepBytes >= BytesPerStep)
        {
            _postponed.Enqueue((name.ToArray(), storageKey.ToArray(), entry.ExpiresAtMs));
            return;
        }
        _stepBytes += entry.Length;
        output.Visit(name, entry);
    }

    private void ReadPart()
    {
        var key = _chunked.Peek();
        // It may have expired since its last part.
        var isGone = _next.Part > 0 && data.Live.TypeOfCollection(key) != KeyType.Chunks;
        if (!isGone && !ReadPart(key))
            return;
        _chunked.Dequeue();
        _next = default;
    }

    // True after the last.
    private bool ReadPart(byte[] key)
    {
        var version = data.NewestVersion(key);
        var value = data.Live.ChunkedString(key);
        var owner = StorageKey.Parse(key);
        var name = new StorageKey(owner.Database, owner.Key, KeyType.Chunks, new byte[Chunks.NameBytes]).ToArray();
        var number = name.AsSpan(^Chunks.NameBytes);
        var (chunk, limitBytes) = (new byte[Chunks.Bytes], Math.Min(data.LongestPlainBytes, PartBytes));
        var at = value.NextChunk(_next.Chunk);
        StringPart.Begin(_part, version);
        do
        {
            Chunks.NameOf(at, number);
            StringPart.Add(_part, version, number, value.ReadChunk(at, chunk));
            at = value.NextChunk(at + 1);
        }
        while (at != int.MaxValue && StringPart.HasRoom(_part, limitBytes));
        Chunks.NameOf(_next.Part, number);
        _parts.Enqueue(new(name, version, value.ExpiresAtMs, StringPart.Complete(_part, at == int.MaxValue)));
        _next = (at, _next.Part + 1);
        return at == int.MaxValue;
    }
}
