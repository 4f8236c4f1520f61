using System.Diagnostics;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>
/// A file system of its own in memory: it can be small, and it can become read-only. Mounting needs root.
/// </summary>
internal sealed class MountedFolder : IAsyncDisposable
{
    private MountedFolder(string path) => Path = path;

    public string Path { get; }

    /// <summary>True where this process may mount; tests that need it are skipped elsewhere, and say so.</summary>
    public static bool IsPermitted { get; } = OperatingSystem.IsLinux() && Probe();

    public static async Task<MountedFolder> CreateAsync(string options)
    {
        var path = DataFolders.Next();
        await RunAsync("mount", "-t", "tmpfs", "-o", options, "tmpfs", path);
        return new MountedFolder(path);
    }

    /// <summary>Makes a file system, such as xfs, in an image file that ends with the mount.</summary>
    public static async Task<MountedFolder> CreateImageAsync(string format, int megabytes)
    {
        var (path, image) = (DataFolders.Next(), System.IO.Path.Combine(DataFolders.Next(), "image"));
        await RunAsync("truncate", "-s", $"{megabytes}M", image);
        await RunAsync($"mkfs.{format}", "-q", image);
        await RunAsync("mount", "-t", format, "-o", "loop", image, path);
        File.Delete(image);
        return new MountedFolder(path);
    }

    /// <summary>Whether this process may also mount images, and has the program and the kernel for a format.</summary>
    public static bool HasFormat(string format) => IsPermitted && File.Exists("/dev/loop-control")
        && File.Exists($"/sbin/mkfs.{format}")
        && (File.ReadAllText("/proc/filesystems").Contains($"\t{format}\n", StringComparison.Ordinal)
            || Succeeds("modprobe", format));

    public Task RemountAsync(string options) => RunAsync("mount", "-o", $"remount,{options}", Path);

    public async ValueTask DisposeAsync() => await RunAsync("umount", Path);

    private static bool Probe()
    {
        var path = DataFolders.Next();
        if (Run("mount", ["-t", "tmpfs", "-o", "size=1m", "tmpfs", path]) is not { } mount)
            return false;
        using (mount)
        {
            mount.WaitForExit();
            if (mount.ExitCode != 0)
                return false;
        }
        using var unmount = Run("umount", [path]);
        unmount?.WaitForExit();
        return true;
    }

    private static bool Succeeds(string program, params string[] arguments)
    {
        using var process = Run(program, arguments);
        process?.WaitForExit();
        return process?.ExitCode == 0;
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Run(program, arguments) ?? throw new InvalidOperationException($"there is no {program}");
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(ProductProcess.Patience);
        process.ExitCode.ShouldBe(0, $"{program} {string.Join(' ', arguments)}: {error}");
    }

    private static Process? Run(string program, string[] arguments)
    {
        try
        {
            return Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true, UseShellExecute = false });
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }
}

/// <summary>A test that needs a file system of its own.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MountFactAttribute : FactAttribute
{
    internal const string Reason =
        "mounting a small tmpfs is not permitted here: run as root on Linux, in a container with --cap-add SYS_ADMIN";

    public MountFactAttribute()
    {
        if (!MountedFolder.IsPermitted)
            Skip = Reason;
    }
}

/// <summary>The same, with data.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MountTheoryAttribute : TheoryAttribute
{
    public MountTheoryAttribute()
    {
        if (!MountedFolder.IsPermitted)
            Skip = MountFactAttribute.Reason;
    }
}

/// <summary>A test that needs images of the supported file systems.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class FileSystemTheoryAttribute : TheoryAttribute
{
    public FileSystemTheoryAttribute()
    {
        if (!Array.TrueForAll(["ext4", "xfs", "btrfs"], MountedFolder.HasFormat))
            Skip = "this needs root, loop devices, and ext4, XFS and btrfs with their mkfs programs";
    }
}
