using System.Runtime.CompilerServices;
using KvStore.Core.Log;

namespace KvStore.Core.Storage.Cold;

/// <summary>
/// Reads cold values: in the background for those who can wait, and at once for the others. It returns only bytes that
/// have the value's hash, and notes the values for which it found none.
/// </summary>
internal sealed partial class ColdReader(Keyspace keyspace) : IDisposable
{
    /// <summary>The reads that the disk has at a time. The others queue without a buffer.</summary>
    private const int MaxReadsInFlight = 128;
    private const int MaxBytesInFlight = 8 << 20;

    /// <summary>A value that was read stays this long, unless others need the room.</summary>
    private const int KeptSeconds = 2;

    private readonly RecentValues _recent = new();

    // Those that are queued or in flight. Each connection and each walk asks for a bounded number of bytes.
    private readonly Dictionary<ulong, ValueRead> _pending = [];
    private readonly Queue<ValueRead> _queued = new();
    private TimeProvider _time = TimeProvider.System;
    private (int Reads, long Bytes) _inFlight;

    /// <summary>Null without a data folder.</summary>
    public ValueFiles? Files { get; private set; }

    /// <summary>True if the keyspace's values may leave memory. Otherwise only those of a return do.</summary>
    public bool HasColdValues { get; set; }

    /// <summary>The loaded reads that have a <see cref="ValueRead.WarmedName"/>. Their owner empties this.</summary>
    public Queue<ValueRead> ToWarm { get; } = new();

    public ColdCounters Counters { get; } = new();

    /// <summary>Called around a read that blocks the store, with its length, to time it.</summary>
    public (Action<long> Begin, Action End)? BlockingTimer { get; set; }

    public void Open(IDisk disk, TimeProvider time) => (Files, _time) = (new(disk), time);

    /// <inheritdoc cref="EntryView.Value"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ReadOnlySpan<byte> Read(scoped ReadOnlySpan<byte> stored) =>
        Load(ColdValue.In(stored), out var damage) is { } read ? read.Bytes.Span : throw damage!.Error;

    /// <inheritdoc cref="EntryView.IsReadable"/>
    public bool CanRead(in ColdValue value) => Load(value, out _) is not null;

    /// <summary>Begins to read a value, unless that is done. Returns what to wait for, or null.</summary>
    /// <param name="value">The value.</param>
    /// <param name="warmedName">Its storage key if it should return to memory.</param>
    public Wait? Fetch(in ColdValue value, byte[]? warmedName = null)
    {
        var position = PositionOf(value);
        if (Damaged.TryGetValue(position, out var damage))
            return damage.IsOver ? null : damage;
        var read = _recent.Find(position) ?? Begin(value, position);
        if (warmedName is not null && read.WarmedName is null)
        {
            read.WarmedName = warmedName;
            if (read.IsLoaded)
                ToWarm.Enqueue(read);
        }
        return read.IsOver ? null : read;
    }

    /// <summary>Reads a damaged value again, in case the fault has passed.</summary>
    public void Retry(in ColdValue value) => Begin(value, PositionOf(value));

    /// <summary>Prepares a position for another value. False while a read or repair uses it.</summary>
    public bool TryForget(ulong position)
    {
        _recent.Forget(position);
        return !_pending.ContainsKey(position) && !Damaged.ContainsKey(position);
    }

    /// <summary>Where a value is read now.</summary>
    public ulong PositionOf(in ColdValue value) => Files?.Locate(value) ?? 0;

    /// <summary>Takes a completion; false if it is not that of a cold value.</summary>
    public bool OnDone(DiskDone done)
    {
        if (done.Request is not ReadFile { State: ValueRead read })
            return false;
        _inFlight = (_inFlight.Reads - 1, _inFlight.Bytes - read.Value.Length);
        _pending.Remove(read.Position);
        _progressAtMs = _runningMs;
        Complete(read, done.Error?.Message);
        Submit();
        return true;
    }

    /// <inheritdoc cref="RecentValues.BeginTurn"/>
    public void BeginTurn()
    {
        if (Files is not null)
            _recent.BeginTurn();
    }

    /// <summary>Drops the values that were read last, because nobody will use them.</summary>
    public void DropRecent() => _recent.DropBefore(long.MaxValue);

    public void Tick() => _recent.DropBefore(_time.GetTimestamp() - (KeptSeconds * _time.TimestampFrequency));

    public void Dispose() => Files?.Dispose();

    private ValueRead? Load(in ColdValue value, out DamagedValue? damage)
    {
        var position = PositionOf(value);
        damage = null;
        if (_recent.Find(position) is { } recent)
            return recent;
        if (Damaged.TryGetValue(position, out damage))
            return null;
        var read = new ValueRead(value, position) { StartedAt = _time.GetTimestamp() };
        string? error = null;
        Counters.BlockingReads++;
        BlockingTimer?.Begin(value.Length);
        try
        {
            Files?.FileAt(position)?.Read(ValueFiles.OffsetOf(position), read.Bytes.Span);
        }
        catch (IOException failure)
        {
            error = failure.Message;
        }
        BlockingTimer?.End();
        damage = Complete(read, error);
        return damage is null ? read : null;
    }

    private ValueRead Begin(in ColdValue value, ulong position)
    {
        if (_pending.TryGetValue(position, out var read))
            return read;
        _pending[position] = read = new(value, position) { StartedAt = _time.GetTimestamp() };
        _queued.Enqueue(read);
        Submit();
        return read;
    }

    private void Submit()
    {
        while (_inFlight is { Reads: < MaxReadsInFlight, Bytes: < MaxBytesInFlight }
            && _queued.TryDequeue(out var read))
        {
            if (Files?.FileAt(read.Position) is not { } file)
            {
                _pending.Remove(read.Position);
                Complete(read, error: null);
                continue;
            }
            _inFlight = (_inFlight.Reads + 1, _inFlight.Bytes + read.Value.Length);
            read.SubmittedAtMs = _progressAtMs = _runningMs;
            Files.Disk.Submit(new ReadFile(file, ValueFiles.OffsetOf(read.Position), read.Bytes, read));
        }
    }

    // Returns null if the read has the right bytes.
    private DamagedValue? Complete(ValueRead read, string? error)
    {
        Counters.Reads++;
        Counters.ReadTime += _time.GetElapsedTime(read.StartedAt);
        var damage = Verify(read, error);
        read.End();
        return damage;
    }

    private DamagedValue? Verify(ValueRead read, string? error)
    {
        if (Files?.FileAt(read.Position) is not { } file)
            return NoteFailure(read, "its file is gone");
        if (error is not null || !read.Value.Describes(read.Bytes.Span))
            return NoteFailure(read, file, error?.TrimEnd('.') ?? "it is damaged");
        _recent.Add(read);
        if (read.WarmedName is not null)
            ToWarm.Enqueue(read);
        if (Damaged.Count > 0)
            ForgetDamage(read.Position);
        return null;
    }
}
