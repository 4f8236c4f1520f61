using System.Runtime.InteropServices;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Commands.Tests;

/// <summary>A replica's log and snapshots in memory, from which it reads its cold values.</summary>
internal sealed class ColdFolder : IDisk
{
    private readonly Dictionary<string, List<byte>> _files = new(StringComparer.Ordinal);
    private readonly List<ReadFile> _reads = [];
    private readonly List<MemoryFile> _scratch = [];
    private readonly Replica _replica;
    private long _segment = 1;
    private ulong? _cursor;

    public ColdFolder(Replica replica)
    {
        _replica = replica;
        replica.Cold.Open(this, Time);
    }

    /// <summary>Makes each value of a byte or more cold as soon as it is logged.</summary>
    public static ReplicaSettings AllCold { get; } =
        new() { Durable = true, ValuesInMemoryBytes = 1, LeastColdBytes = 1 };

    public IReadOnlyList<string> Files => [.. _files.Keys];

    /// <summary>The clock by which values that were read are dropped again.</summary>
    public TestTime Time { get; } = new();

    public ulong Boot => 1;

    public long FreeBytes => long.MaxValue;

    public Action<DiskDone>? Completed { get; set; }

    /// <summary>While true, no background read ends.</summary>
    public bool IsStalled { get; set; }

    public int WaitingReads => _reads.Count;

    /// <summary>The size of the scratch files that are open.</summary>
    public long ScratchBytes => _scratch.Where(static file => !file.IsClosed).Sum(static file => file.Length);

    public bool IsSnapshotting => _cursor is not null;

    private string Unfinished => LogFormat.SnapshotName(_segment) + LogFormat.Unfinished;

    public void Log(LogItem item) => Append(LogFormat.SegmentName(_segment), item, _replica.Cold.OnLogged);

    /// <summary>Replays another folder's log, which must have no snapshot, as a start does.</summary>
    public void Replay(ColdFolder source)
    {
        foreach (var item in LogItemCodec.ReadAll(source._files.Values.Single().ToArray()))
        {
            _replica.Persistence.Restore(item);
            Log(item);
            _replica.Cold.Settle();
        }
    }

    /// <summary>Logs and syncs the changes of a replica that has no cluster around it.</summary>
    public void Drain()
    {
        _replica.Persistence.ExtendClockReservation();
        _replica.Flush();
        foreach (var item in _replica.Outbox.Items)
            Log(item);
        _replica.Outbox.Clear();
        _replica.Persistence.SyncStarting();
        _replica.Persistence.SyncDone();
    }

    /// <summary>Completes the reads, and lets values move. False if there was no read.</summary>
    public bool Settle()
    {
        var done = IsStalled ? [] : _reads.ToList();
        _reads.RemoveRange(0, done.Count);
        foreach (var read in done)
        {
            if (read.File is MemoryFile { IsClosed: false })
                read.File.Read(read.Offset, read.Destination.Span);
            _replica.Cold.OnDone(new(read, File: null, Error: null));
        }
        _replica.Cold.Settle();
        return done.Count > 0;
    }

    /// <summary>Writes the next chunk of a snapshot. After the last, the older files are overwritten.</summary>
    public void StepSnapshot()
    {
        if (_cursor is null)
        {
            _replica.Persistence.BeginSnapshot();
            _segment++;
        }
        var cursor = _cursor ?? 0;
        _cursor = cursor;
        if (_replica.Persistence.IsSnapshotVoid)
        {
            EndSnapshot(isPublished: false);
            return;
        }
        var chunk = _replica.Persistence.SnapshotChunk(ref cursor, maxBytes: 100);
        Append(Unfinished, chunk, _replica.Cold.OnSnapshotBlock);
        _cursor = cursor;
        if (cursor == 0)
            EndSnapshot(isPublished: true);
    }

    public void Snapshot()
    {
        do
            StepSnapshot();
        while (IsSnapshotting);
    }

    public void EndSnapshot(bool isPublished)
    {
        _cursor = null;
        _replica.Persistence.EndSnapshot();
        _replica.Cold.OnSnapshotEnded(isPublished ? _segment : null);
        foreach (var (name, bytes) in _files)
        {
            if (isPublished ? name == Unfinished || name == LogFormat.SegmentName(_segment) : name != Unfinished)
                continue;
            bytes.Clear();
            _files.Remove(name);
        }
    }

    /// <summary>Flips a bit in each copy of a text. A second call with the flipped text undoes that.</summary>
    public void Damage(string text)
    {
        foreach (var file in _files.Values)
        {
            for (int at; (at = CollectionsMarshal.AsSpan(file).IndexOf(Encoding.Latin1.GetBytes(text))) >= 0;)
                file[at] ^= 1;
        }
    }

    public IDiskFile Open(string name) => new MemoryFile(name, _files[name]);

    public IDiskFile CreateScratch(string name)
    {
        _scratch.Add(new(name, []));
        return _scratch[^1];
    }

    public void Submit(DiskRequest request) => _reads.Add((ReadFile)request);

    public void Close() => _reads.Clear();

    public void Dispose() => Close();

    private void Append(string name, LogItem item, StoredItems stored)
    {
        var bytes = new ByteWriter();
        item.Write(bytes);
        _files.TryAdd(name, []);
        _files[name].AddRange(bytes.Bytes);
        stored(name, _files[name].Count - bytes.Length, bytes.Memory);
    }

    private sealed class MemoryFile(string name, List<byte> bytes) : IDiskFile
    {
        public string Name => name;

        public long Length => bytes.Count;

        public bool IsClosed { get; private set; }

        public int Read(long offset, Span<byte> destination)
        {
            IsClosed.ShouldBeFalse();
            var found = CollectionsMarshal.AsSpan(bytes).Slice((int)offset, destination.Length);
            found.CopyTo(destination);
            return found.Length;
        }

        public void Write(long offset, ReadOnlySpan<byte> written)
        {
            CollectionsMarshal.SetCount(bytes, Math.Max(bytes.Count, (int)offset + written.Length));
            written.CopyTo(CollectionsMarshal.AsSpan(bytes)[(int)offset..]);
        }

        public void Cut(long length) => throw new NotSupportedException();

        public void Dispose() => IsClosed = true;
    }
}
