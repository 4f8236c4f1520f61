using System.Globalization;
using KvStore.Node;

namespace KvStore.Host.Configuration;

/// <summary>
/// Keeps clients from taking the last file descriptors of the process, as Redis does. Without one the log can't begin a
/// segment, no peer can connect, and the runtime can't start a thread.
/// </summary>
internal static class DescriptorLimit
{
    /// <summary>A node holds about 200, most of them for its assemblies; the rest is for peers and the log.</summary>
    private const int Reserved = 512;

    /// <summary>Where the limit leaves no room at all, an operator still gets in.</summary>
    private const int LeastClients = 16;

    private const string LimitsPath = "/proc/self/limits";
    private const string Row = "Max open files";

    /// <summary>The settings with no more clients than the process has descriptors for; a line says if fewer.</summary>
    public static NodeSettings Fit(NodeSettings settings, TextWriter output)
    {
        if (settings.Gateway is not { } gateway || Read() is not { } limit || gateway.MaxClients + Reserved <= limit)
            return settings;
        var clients = Math.Min(gateway.MaxClients, Math.Max(LeastClients, limit - Reserved));
        output.WriteLine(
            $"kv.gateway.max-clients is {clients}, because the open file limit is {limit}: "
                + $"{gateway.MaxClients} clients need ulimit -Hn {gateway.MaxClients + Reserved}");
        return settings with { Gateway = gateway with { MaxClients = clients } };
    }

    // The runtime has raised the soft limit to the hard one. Null where there is none, or the system does not say.
    private static int? Read()
    {
        var row = File.Exists(LimitsPath)
            ? File.ReadLines(LimitsPath).FirstOrDefault(static line => line.StartsWith(Row, StringComparison.Ordinal))
            : null;
        return int.TryParse(row?[Row.Length..].TrimStart().Split(' ')[0], CultureInfo.InvariantCulture, out var limit)
            ? limit
            : null;
    }
}
