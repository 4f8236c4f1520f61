namespace KvStore.Core.Log;

/// <summary>
/// Keeps a folder's <see cref="SegmentMarker"/> current. A disk works in order, so the marker is durable before any
/// later sync of the log completes. An older marker stays true, and is deleted only after that.
/// </summary>
internal sealed class MarkerWriter(IDisk disk, IEnumerable<string> found, Action<string> delete)
{
    private readonly List<string> _stored = [.. found];
    private CreateFile? _creation;
    private string? _missing;

    /// <summary>Marks a segment that is on disk, as is the end of the one before it.</summary>
    public void Write(SegmentMarker marker)
    {
        _missing = marker.Name;
        WriteIfMissing();
    }

    /// <summary>Repeats a failed creation. The log goes on without it, since it loses only a check.</summary>
    public void WriteIfMissing()
    {
        if (_missing is null || _creation is not null)
            return;
        (_creation, _missing) = (new CreateFile(_missing, ReadOnlyMemory<byte>.Empty, ReserveBytes: 0), null);
        disk.Submit(_creation);
    }

    /// <summary>Takes a completion; false if it belongs to another writer.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _creation))
            return false;
        var name = _creation.Name;
        _creation = null;
        if (done.File is null)
        {
            _missing ??= name;
            return true;
        }
        done.File.Dispose();
        _stored.ForEach(delete);
        _stored.Clear();
        _stored.Add(name);
        return true;
    }
}
