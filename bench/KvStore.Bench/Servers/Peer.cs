using System.Diagnostics;
using System.Text.RegularExpressions;

namespace KvStore.Bench.Servers;

/// <summary>Another product that KvStore is compared with.</summary>
/// <param name="Name">The names of its contenders begin with this.</param>
/// <param name="Program">Its server, found on PATH.</param>
internal sealed partial record Peer(string Name, string Program)
{
    public static Peer Redis { get; } = new("Redis", "redis-server");

    public static Peer Valkey { get; } = new("Valkey", "valkey-server");

    public static Peer Garnet { get; } = new("Garnet", "garnet-server");

    public static Peer Etcd { get; } = new("etcd", "etcd");

    public static Peer Memcached { get; } = new("memcached", "memcached");

    public static IReadOnlyList<Peer> All { get; } = [Redis, Valkey, Garnet, Etcd, Memcached];

    /// <summary>These two take the same arguments.</summary>
    public static IReadOnlyList<Peer> RedisAndValkey { get; } = [Redis, Valkey];

    public bool Runs(string contender) => contender.StartsWith(Name, StringComparison.Ordinal);

    /// <summary>Returns its name with the installed version.</summary>
    public async Task<string> DescribeAsync()
    {
        using var process = Process.Start(new ProcessStartInfo(Launcher.PathOf(Program) ?? Program, "--version")
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        return $"{Name} {Version().Match(string.Concat(output)).Value}".TrimEnd();
    }

    [GeneratedRegex(@"\d+\.\d+\.\d+", RegexOptions.NonBacktracking)]
    private static partial Regex Version();
}
