using System.Net;

namespace KvStore.Engine.Transport;

/// <summary>Resolves each name on a thread of its own: <see cref="Dns"/> blocks, or uses the thread pool.</summary>
internal static class HostNames
{
    private static readonly Lock Gate = new();

    // Callers share a lookup, so a resolver that hangs costs one thread for each name.
    private static readonly Dictionary<string, Task<IPAddress[]>> InFlight = new(StringComparer.Ordinal);

    /// <summary>The addresses of a name or of a literal address. Any thread.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The name is unknown.</exception>
    public static Task<IPAddress[]> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var address))
            return Task.FromResult<IPAddress[]>([address]);
        lock (Gate)
        {
            return InFlight.TryGetValue(host, out var lookup) ? lookup : InFlight[host] = Task.Factory.StartNew(
                () => Resolve(host), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        finally
        {
            lock (Gate)
                InFlight.Remove(host);
        }
    }
}
