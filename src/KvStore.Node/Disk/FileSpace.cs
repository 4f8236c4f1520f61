using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

// DiskRoom adds the lengths of the node's files to the free space. That holds on ext4, and this makes it hold on:
// * XFS, which gives a file that grows by writes up to twice its length, for minutes. It does not speculate if the
//   blocks are allocated before the write.
// * btrfs, which reports allocated and freed blocks only when it commits a transaction, every 30 s. It also needs new
//   blocks to rewrite old ones, unless the file is marked to be written in place.

/// <summary>Keeps the blocks of a folder's files equal to their lengths, and the free space current.</summary>
internal sealed class FileSpace
{
    private const int BlockBytes = 4096;

    /// <summary>A file is allocated this part of its length ahead, which saves calls and keeps extents long.</summary>
    private const int AheadPart = 256;

    /// <summary>But only for so many writes like the last, so that small ones leave the last space alone.</summary>
    private const int AheadWrites = 16;

    /// <summary>A commit delays the log's syncs, so it waits for changes of this part of the free space.</summary>
    private const int UnreportedPart = 64;

    private readonly string _folder;
    private readonly bool _isBtrfs;
    private readonly bool _allocatesWrites;
    private readonly Lock _committing = new();

    // Of btrfs, shared by all threads: the free space at the last commit, and the changes since.
    private long _committedBytes;
    private long _takenBytes;
    private long _freedBytes;

    public FileSpace(string folder)
    {
        _folder = folder;
        var format = OperatingSystem.IsLinux() ? Ask(static drive => drive.DriveFormat, "") : "";
        _isBtrfs = format == "btrfs";
        // A container's overlay may be on XFS.
        _allocatesWrites = format is "xfs" or "btrfs" or "overlay";
        _committedBytes = ReportedBytes;
    }

    /// <summary>The free space; <see cref="long.MaxValue"/> if it is unknown.</summary>
    public long FreeBytes
    {
        get
        {
            var (taken, committed) = (Volatile.Read(ref _takenBytes), Volatile.Read(ref _committedBytes));
            var reported = ReportedBytes;
            // The report may include any part of what was taken.
            return reported == long.MaxValue
                ? reported
                : Math.Max(0, Math.Clamp(committed - taken, reported - taken, reported));
        }
    }

    /// <summary>The size of the file system; <see cref="long.MaxValue"/> if it is unknown.</summary>
    public long SizeBytes => Ask(static drive => drive.TotalSize, 0) is > 0 and var bytes ? bytes : long.MaxValue;

    private long ReportedBytes => Ask(static drive => drive.AvailableFreeSpace, long.MaxValue);

    /// <summary>Gives an empty file a length, within which no write finds the disk full.</summary>
    public void Reserve(SafeFileHandle file, string name, long bytes)
    {
        if (_isBtrfs)
            SystemCalls.WriteInPlace(file);
        SystemCalls.Reserve(file, name, bytes);
        NoteTaken(bytes);
    }

    /// <summary>Prepares a write that ends beyond a file's blocks. Returns where they end afterwards.</summary>
    public long Extend(SafeFileHandle file, long allocatedBytes, long offset, int count)
    {
        if (!_allocatesWrites)
            return long.MaxValue;
        var end = offset + count;
        end += Math.Min(end / AheadPart, (long)count * AheadWrites);
        end += -end & (BlockBytes - 1);
        // The write itself tells whether the disk is full.
        if (!SystemCalls.TryAllocate(file, allocatedBytes, end - allocatedBytes))
            return allocatedBytes;
        NoteTaken(end - allocatedBytes);
        return end;
    }

    /// <summary>Deletes a file, if it exists.</summary>
    public void Delete(string path)
    {
        var bytes = _isBtrfs && new FileInfo(path) is { Exists: true } file ? file.Length : 0;
        File.Delete(path);
        Interlocked.Add(ref _freedBytes, bytes);
    }

    /// <summary>Shortens a file.</summary>
    public void Trim(SafeFileHandle file, long length)
    {
        var bytes = _isBtrfs ? Math.Max(0, RandomAccess.GetLength(file) - length) : 0;
        RandomAccess.SetLength(file, length);
        Interlocked.Add(ref _freedBytes, bytes);
    }

    /// <summary>Has the file system report the changes, if they matter. That takes about as long as a sync.</summary>
    public void Settle()
    {
        if (!_isBtrfs)
            return;
        lock (_committing)
        {
            var (taken, freed) = (Volatile.Read(ref _takenBytes), Volatile.Read(ref _freedBytes));
            if (taken + freed == 0 || taken + freed < FreeBytes / UnreportedPart)
                return;
            SystemCalls.CommitBtrfs(_folder);
            Volatile.Write(ref _committedBytes, ReportedBytes);
            Interlocked.Add(ref _takenBytes, -taken);
            Interlocked.Add(ref _freedBytes, -freed);
        }
    }

    private void NoteTaken(long bytes) => Interlocked.Add(ref _takenBytes, _isBtrfs ? bytes : 0);

    private T Ask<T>(Func<DriveInfo, T> question, T unknown)
    {
        try
        {
            return question(new DriveInfo(_folder));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return unknown;
        }
    }
}
