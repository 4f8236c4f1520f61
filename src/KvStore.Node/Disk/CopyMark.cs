using System.Globalization;
using System.Text;
using KvStore.Core.Log;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

// An older copy of a folder has no damage, and lacks what its node has acknowledged since. But a file's time of
// creation cannot be copied. So the lock file states its own, and a copy of it states a wrong one. A tool such as rsync
// leaves that file alone, and gives the log files that it replaces their old times, which are before their creation.
// A snapshot of the volume keeps all times, and is not noticed.

/// <summary>Tells whether a data folder is a copy of the one that its node last ran on.</summary>
internal static class CopyMark
{
    /// <summary>No file was created at this time.</summary>
    private const long Copied = 1;

    private const int Digits = 19;

    /// <summary>The coarsest file systems round their times by this much.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromSeconds(2);

    /// <summary>Call it before the log is written. A true result is repeated until <see cref="Renew"/>.</summary>
    public static bool IsCopy(SafeFileHandle lockFile, string folder)
    {
        try
        {
            if (StatesOtherTime(lockFile))
                return true;
            if (!HasRestoredLog(folder))
                return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Recovery reports a folder that can't be read.
            return false;
        }
        TryWrite(lockFile, Copied);
        return true;
    }

    /// <summary>Makes the folder an original. Its log must have synced that it was a copy.</summary>
    public static void Renew(SafeFileHandle lockFile)
    {
        if (SystemCalls.TimesOf(lockFile) is { } times)
            TryWrite(lockFile, times.Created.Ticks);
    }

    private static bool StatesOtherTime(SafeFileHandle lockFile)
    {
        Span<byte> text = stackalloc byte[Digits];
        return long.TryParse(text[..RandomAccess.Read(lockFile, text, 0)], CultureInfo.InvariantCulture, out var ticks)
            && SystemCalls.TimesOf(lockFile) is { } times && times.Created.Ticks != ticks;
    }

    private static bool HasRestoredLog(string folder)
    {
        var files = new DirectoryInfo(folder).EnumerateFiles().Where(static file => LogFormat.HasRecords(file.Name));
        if (files.MaxBy(static file => file.LastWriteTimeUtc) is not { } newest)
            return false;
        using var handle = File.OpenHandle(newest.FullName, share: FileShare.ReadWrite | FileShare.Delete);
        return SystemCalls.TimesOf(handle) is { } times && times.Created - times.Written > Rounding;
    }

    private static void TryWrite(SafeFileHandle lockFile, long ticks)
    {
        try
        {
            var text = ticks.ToString($"d{Digits}", CultureInfo.InvariantCulture);
            RandomAccess.Write(lockFile, Encoding.ASCII.GetBytes($"{text}\n"), 0);
            // A lost renewal costs only another catching up.
            if (ticks == Copied)
                FileSync.SyncFile(lockFile, FolderLock.Name);
        }
        catch (IOException)
        {
            // The disk is full. The next start tries again.
        }
    }
}
