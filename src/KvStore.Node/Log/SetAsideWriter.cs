using System.Buffers;
using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Returning;
using KvStore.Core.Storage;

namespace KvStore.Node.Log;

/// <summary>
/// One attempt to write a replica's keyspace, or the writes that it has returned with, as a backup, in steps. The file
/// gets its name only when it is complete and synced.
/// </summary>
internal sealed class SetAsideWriter : IEntryVisitor
{
    /// <summary>One name for all attempts, so that each replaces what a crash has left.</summary>
    public const string TemporaryName = "set-aside" + LogFormat.Unfinished;

    /// <summary>A step takes a few milliseconds, so that the node keeps answering its peers.</summary>
    private const int BytesPerStep = 1024 * 1024;

    /// <summary>Bounds a step that finds mostly tombstones.</summary>
    private const int BucketsPerStep = 16 * 1024;

    private readonly IDisk _disk;
    private readonly IEnumerator<int> _steps;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly BackupEncoder _backup;
    private DiskRequest? _request;
    private IDiskFile? _file;
    private long _offset;

    /// <summary>Starts by creating the temporary file.</summary>
    public SetAsideWriter(IDisk disk, Replica replica, string name, HeldReturn? held)
    {
        (_disk, Name, Held) = (disk, name, held);
        var definitions = replica.Definitions.Current;
        _backup = new(_buffer, replica.NowMs);
        foreach (var (_, code) in definitions.Libraries)
            _backup.AddLibrary(Encoding.Latin1.GetBytes(code));
        foreach (var (_, commands) in definitions.Indexes)
            _backup.AddIndex(Encoding.Latin1.GetBytes(commands));
        _steps = (held is null ? Walk(replica) : HeldWritesWalk.Steps(held, _backup, replica.Data.LongestPlainBytes))
            .GetEnumerator();
        Submit(new CreateFile(TemporaryName, ReadOnlyMemory<byte>.Empty, ReserveBytes: 0));
    }

    /// <summary>The name of the finished backup.</summary>
    public string Name { get; }

    /// <summary>The writes that it saves; null for the keyspace.</summary>
    public HeldReturn? Held { get; }

    /// <summary>The number of entries written so far.</summary>
    public long Entries => _backup.Entries + _backup.Deletions;

    /// <summary>True when <see cref="Step"/> has work to do.</summary>
    public bool CanStep => _file is not null && _request is null;

    /// <summary>True when the backup is on stable storage under its name.</summary>
    public bool IsPublished { get; private set; }

    /// <summary>Why the attempt failed; null unless it has.</summary>
    public Exception? Error { get; private set; }

    /// <summary>Writes the next entries, and publishes the file after the last.</summary>
    public void Step()
    {
        if (_file is not { } file || !CanStep)
            return;
        var isOver = false;
        try
        {
            for (var buckets = 0; !isOver && _buffer.WrittenCount < BytesPerStep && buckets < BucketsPerStep;)
                (isOver, buckets) = (!_steps.MoveNext(), buckets + _steps.Current);
            if (isOver)
                _backup.Complete();
            file.Write(_offset, _buffer.WrittenSpan);
        }
        catch (IOException error)
        {
            End(error);
            return;
        }
        _offset += _buffer.WrittenCount;
        _buffer.ResetWrittenCount();
        if (isOver)
            Submit(new PublishFile(file, Name));
    }

    /// <summary>Takes a completion of the disk; false if it is another writer's.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _request))
            return false;
        _request = null;
        if (done is { Request: CreateFile, Error: null })
            _file = done.File;
        else
            End(done.Error);
        return true;
    }

    /// <inheritdoc/>
    public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => _backup.Add(EntryRecord.Of(key, entry));

    private IEnumerable<int> Walk(Replica replica)
    {
        var walk = new BackupWalk(replica.Data, this) { IsStill = true };
        while (!walk.IsOver)
            yield return walk.Step();
    }

    private void Submit(DiskRequest request)
    {
        _request = request;
        _disk.Submit(request);
    }

    private void End(Exception? error)
    {
        _file?.Dispose();
        (_file, Error, IsPublished) = (null, error, error is null);
        if (error is not null)
            _disk.Submit(new DeleteFile(TemporaryName));
    }
}
