namespace KvStore.Core.Log;

/// <summary>
/// Keeps a folder's <see cref="SegmentMarker"/> and its <see cref="SyncedMark"/> current. A disk works in order, so the
/// marker is durable before any later sync of the log completes. An older marker stays true, and is deleted only after
/// that. The log goes on if either can't be written, since it loses only a check.
/// </summary>
internal sealed class MarkerWriter(IDisk disk, LogTail tail, Action<string> delete) : IDisposable
{
    /// <summary>The log needs the last space more, so the marker then stays empty.</summary>
    private const int LeastFreeBytes = 256 * 1024;

    private readonly List<string> _stored = [.. tail.Markers];
    private SyncedMark _mark = new(tail.End, tail is { File: null, Markers: [] } ? new(tail.Replica, 0) : tail.Owner);
    private IDiskFile? _file;
    private CreateFile? _creation;
    private string? _missing;

    public long FileBytes => _file is null ? 0 : SyncedMark.FileBytes;

    /// <summary>Marks a segment that is on disk, as is the end of the one before it.</summary>
    public void Write(SegmentMarker marker)
    {
        _missing = marker.Name;
        WriteIfMissing();
    }

    /// <summary>Repeats a failed creation.</summary>
    public void WriteIfMissing()
    {
        if (_missing is null || _creation is not null)
            return;
        var contents = disk.FreeBytes >= LeastFreeBytes ? _mark.ToArray(tail.Replica) : [];
        (_creation, _missing) = (new CreateFile(_missing, contents, ReserveBytes: 0), null);
        disk.Submit(_creation);
    }

    /// <summary>Records a completed sync.</summary>
    public void Write(SyncedMark mark)
    {
        _mark = mark;
        if (_file is null)
            return;
        try
        {
            mark.Write(_file, tail.Replica);
        }
        catch (IOException)
        {
            // The earlier mark stays true.
        }
    }

    /// <summary>Takes a completion; false if it belongs to another writer.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _creation))
            return false;
        var (name, isEmpty) = (_creation.Name, _creation.Head.IsEmpty);
        _creation = null;
        if (done.File is null)
        {
            _missing ??= name;
            return true;
        }
        _file?.Dispose();
        _file = isEmpty ? null : done.File;
        if (isEmpty)
            done.File.Dispose();
        // Syncs may have completed since its contents were chosen.
        Write(_mark);
        _stored.ForEach(delete);
        _stored.Clear();
        _stored.Add(name);
        return true;
    }

    public void Dispose() => _file?.Dispose();
}
