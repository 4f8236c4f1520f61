using KvStore.Core.Log;
using KvStore.Core.Log.Scrubbing;

namespace KvStore.Node.Disk;

/// <content>Carries out each kind of request on the files.</content>
public sealed partial class FileDisk
{
    // Only these requests begin with new files. A failed sync must never be repeated.
    private OpenFile? CarryOutWithRoom(DiskRequest request)
    {
        try
        {
            return CarryOut(request);
        }
        // .NET reports a failed preallocation without its error number.
        catch (IOException error) when (request is CreateFile or KeepDamagedFiles
            && (HistoryFolder.IsDiskFull(error) || (request as CreateFile)?.ReserveBytes > FreeBytes - _history.Bytes))
        {
            _history.MakeRoom();
            return CarryOut(request);
        }
    }

    private OpenFile? CarryOut(DiskRequest request)
    {
        switch (request)
        {
            case ReadFile read:
                read.File.Read(read.Offset, read.Destination.Span);
                return null;
            case Hint hint:
                WriteAtomically(hint.Name, hint.Bytes);
                return null;
            case FileCheck check:
                check.Step(name => OpenFile.ForCheck(check, OpenHandle(name, FileMode.Open)));
                return null;
            case HistoryRequest work:
                work.Run(_history);
                return null;
            case CreateFile create:
                return Create(create);
            case KeepDamagedFiles keep:
                DamagedFiles.Keep(this, keep.LastSegment);
                return null;
            case SyncFile { File: OpenFile file }:
                var began = _time.GetTimestamp();
                FileSync.SyncData(file.Handle, file.Name);
                Volatile.Write(ref _lastSyncTicks, _time.GetElapsedTime(began).Ticks);
                file.OnSynced();
                return null;
            case TrimFile { File: OpenFile file, Length: var length }:
                _space.Trim(file.Handle, length);
                FileSync.SyncFile(file.Handle, file.Name);
                return null;
            case PublishFile { File: OpenFile file, Name: var name }:
                FileSync.SyncFile(file.Handle, file.Name);
                File.Move(PathOf(file.Name), PathOf(name), overwrite: true);
                file.Name = name;
                break;
            case DeleteFile { Name: var name } deletion:
                if (deletion.KeptAtMs is { } nowMs)
                    _history.Keep(name, nowMs);
                _space.Delete(PathOf(name));
                break;
            default:
                throw new NotSupportedException($"{request.GetType().Name} is no request of a disk.");
        }
        FileSync.SyncFolder(_folderHandle, Folder);
        return null;
    }

    private OpenFile Create(CreateFile create)
    {
        // Not truncated but removed: a file whose sync failed is never used again.
        File.Delete(PathOf(create.Name));
        // Setting the length reserves nothing on macOS. .NET preallocates there (F_PREALLOCATE), but only on creation.
        var handle = OpenHandle(create.Name, FileMode.CreateNew, OperatingSystem.IsLinux() ? 0 : create.ReserveBytes);
        try
        {
            if (create.ReserveBytes > 0)
                _space.Reserve(handle, create.Name, create.ReserveBytes);
            RandomAccess.Write(handle, create.Head.Span, 0);
            FileSync.SyncFile(handle, create.Name);
            FileSync.SyncFolder(_folderHandle, Folder);
            return new OpenFile(create.Name, handle, (create.Head.Length, create.ReserveBytes))
            {
                History = _history,
                Space = _space,
            };
        }
        catch
        {
            handle.Dispose();
            File.Delete(PathOf(create.Name));
            throw;
        }
    }

    private sealed record Hint(string Name) : DiskRequest
    {
        // Replaced only while the request is queued, so that a hung disk has one for each name.
        public required byte[] Bytes { get; set; }
    }
}
