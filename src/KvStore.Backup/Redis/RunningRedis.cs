namespace KvStore.Backup.Redis;

/// <summary>Finds a Redis that still uses a folder. Redis takes no lock, but changes into that folder.</summary>
internal static class RunningRedis
{
    /// <summary>Its process ID; null for none. It works only on Linux, within one user and container.</summary>
    public static string? In(string folder)
    {
        if (!OperatingSystem.IsLinux() || !Directory.Exists("/proc/self"))
            return null;
        using var handle = FileSync.OpenFolder(folder)!;
        var resolved = new FileInfo($"/proc/self/fd/{handle.DangerousGetHandle()}").LinkTarget;
        return Path.GetFileName(Array.Find(Directory.GetDirectories("/proc"), process => Uses(process, resolved)));
    }

    private static bool Uses(string process, string? folder)
    {
        try
        {
            return char.IsAsciiDigit(process[^1]) && new FileInfo($"{process}/cwd").LinkTarget == folder
                && File.ReadAllText($"{process}/comm") is var name
                && name.Contains("-server", StringComparison.Ordinal)
                && name.Split('-')[0].TrimEnd("0123456789.".ToCharArray()) is "redis" or "valkey";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
