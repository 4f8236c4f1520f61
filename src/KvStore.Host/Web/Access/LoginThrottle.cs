using System.Net;
using System.Net.Sockets;

namespace KvStore.Host.Web.Access;

/// <summary>
/// Limits failed logins for each client address. A success does not reset the count, or a user with any account could
/// guess other passwords without limit. Thread-safe.
/// </summary>
internal sealed class LoginThrottle(TimeProvider time)
{
    public const int MaxFailures = 10;

    /// <summary>Bounds the table. Further addresses share one count.</summary>
    public const int MaxAddresses = 10_000;

    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, int> _failures = [];
    private long _windowStart = time.GetTimestamp();

    /// <summary>
    /// Call it before a login is tried, and again with its outcome: parallel attempts beyond the limit then learn
    /// nothing either.
    /// </summary>
    /// <exception cref="ApiException">The address has failed too often.</exception>
    public void Check(IPAddress? client, bool hasFailed = false)
    {
        lock (_gate)
        {
            var elapsed = time.GetElapsedTime(_windowStart);
            if (elapsed >= Window)
            {
                _failures.Clear();
                (_windowStart, elapsed) = (time.GetTimestamp(), TimeSpan.Zero);
            }
            var network = NetworkOf(client ?? IPAddress.None);
            if (_failures.Count >= MaxAddresses && !_failures.ContainsKey(network))
                network = IPAddress.None;
            var failures = _failures.GetValueOrDefault(network);
            if (failures >= MaxFailures)
            {
                var seconds = Math.Ceiling((Window - elapsed).TotalSeconds);
                throw new ApiException("THROTTLED", $"too many failed logins; try again in {seconds} s");
            }
            if (hasFailed)
                _failures[network] = failures + 1;
        }
    }

    // One IPv6 host usually has a whole /64.
    private static IPAddress NetworkOf(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.AddressFamily == AddressFamily.InterNetworkV6
            ? new IPAddress([.. address.GetAddressBytes().AsSpan(0, 8), .. new byte[8]])
            : address;
}
