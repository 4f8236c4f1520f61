using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace KvStore;

/// <summary>Creates the file of a Unix socket. .NET deletes it when the socket is disposed of.</summary>
internal static class SocketFile
{
    // The errno with which open(2) refuses a socket: ENXIO on Linux, EOPNOTSUPP on macOS.
    private static readonly int CannotOpenSocket = OperatingSystem.IsLinux() ? 6 : 102;

    /// <summary>Listens at the path. Replaces a socket that a killed process has left, and no other file.</summary>
    /// <param name="path">The path.</param>
    /// <param name="mode">The file's mode; none to leave it to the umask.</param>
    /// <param name="failure">How an error begins.</param>
    /// <exception cref="IOException">The path is in use, or cannot be created.</exception>
    public static Socket Listen(string path, UnixFileMode mode, string failure)
    {
        var socket = Create();
        try
        {
            MakeRoom(path);
            // Linux creates the file with the socket's own mode, less the umask.
            if (mode != UnixFileMode.None && OperatingSystem.IsLinux())
            {
                using var handle = new SafeFileHandle(socket.SafeHandle.DangerousGetHandle(), ownsHandle: false);
                File.SetUnixFileMode(handle, mode);
            }
            socket.Bind(new UnixDomainSocketEndPoint(path));
            // On any system, nobody can connect before Listen.
            if (mode != UnixFileMode.None && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, mode);
            socket.Listen();
            return socket;
        }
        catch (Exception error) when (error is SocketException or IOException or UnauthorizedAccessException)
        {
            socket.Dispose();
            // The host recognises a failed bind by this cause.
            throw new IOException(
                $"{failure}: {error.Message.TrimEnd('.')}.",
                new SocketException((int)SocketError.AddressNotAvailable, error.Message));
        }
    }

    private static Socket Create() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static void MakeRoom(string path)
    {
        var file = new FileInfo(path);
        if (file.Directory is { Exists: false })
            throw new IOException("its folder does not exist");
        if (!Path.Exists(path))
            return;
        if (!IsSocket(file))
            throw new IOException("the path exists and is not a socket");
        if (HasListener(path))
            throw new IOException("another process listens there");
        file.Delete();
    }

    // .NET does not report a file's type, and connecting to a regular file fails just as for a stale socket.
    private static bool IsSocket(FileInfo file)
    {
        if (!file.Exists || file.LinkTarget is not null || file.Length > 0)
            return false;
        if (OperatingSystem.IsWindows())
            return file.Attributes.HasFlag(FileAttributes.ReparsePoint);
        try
        {
            PrivateFiles.OpenHandle(file.FullName, FileMode.Open, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (IOException error)
        {
            return error.HResult == CannotOpenSocket;
        }
    }

    private static bool HasListener(string path)
    {
        using var probe = Create();
        // Linux would block while the listener's backlog is full.
        probe.Blocking = !OperatingSystem.IsLinux();
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode != SocketError.ConnectionRefused;
        }
    }
}
