using System.Net.Sockets;

namespace KvStore.Node;

/// <summary>A Unix socket on which the gateway serves clients, always without TLS.</summary>
/// <param name="Path"><c>kv.gateway.unix-socket</c>.</param>
/// <param name="Mode"><c>kv.gateway.unix-socket-mode</c>; none leaves the permissions to the umask.</param>
public sealed record UnixSocketSettings(string Path, UnixFileMode Mode)
{
    /// <summary>Reads the settings; null if there is no socket.</summary>
    /// <exception cref="NodeSettingsException">One is wrong, or clients would have no way to connect.</exception>
    internal static UnixSocketSettings? Read(Config config)
    {
        var mode = ReadMode(config);
        if (config.GetString("kv.gateway.unix-socket") is not { Length: > 0 } path)
        {
            return config.ReadSwitch("kv.gateway.tcp") ? null : throw new NodeSettingsException(
                "kv.gateway.tcp is off, so no client could connect; set kv.gateway.unix-socket.");
        }
        // On Linux, a leading NUL names an abstract socket, which has no permissions.
        if (path.Any(char.IsControl))
            throw new NodeSettingsException("kv.gateway.unix-socket contains a control character.");
        try
        {
            _ = new UnixDomainSocketEndPoint(path);
        }
        catch (ArgumentOutOfRangeException error)
        {
            throw new NodeSettingsException(
                $"kv.gateway.unix-socket is '{path}', but a socket's path is limited to about 100 bytes.", error);
        }
        return new(path, mode);
    }

    private static UnixFileMode ReadMode(Config config)
    {
        var mode = config.GetString("kv.gateway.unix-socket-mode") ?? "";
        return mode.Length > 0 && mode.TrimStart('0').Length <= 3 && !mode.AsSpan().ContainsAnyExceptInRange('0', '7')
            ? (UnixFileMode)Convert.ToInt32(mode, 8)
            : throw new NodeSettingsException(
                $"kv.gateway.unix-socket-mode is '{mode}'; it must be an octal number up to 777, such as 660.");
    }
}
