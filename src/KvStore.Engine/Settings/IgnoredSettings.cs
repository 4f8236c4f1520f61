using KvStore.Engine.Dispatch;

namespace KvStore.Engine.Settings;

/// <summary>Finds the settings of Akka.NET that have no effect, because the engine replaces their readers.</summary>
internal static class IgnoredSettings
{
    private static readonly string[] OfDotNetty =
    [
        "backlog", "batching", "byte-order", "client-socket-worker-pool", "dns-use-ipv6",
        "enable-backwards-compatibility", "enforce-ip-family", "server-socket-worker-pool", "tcp-reuse-addr",
        "transport-protocol", "use-dispatcher-for-io", "write-buffer-high-water-mark", "write-buffer-low-water-mark",
        "ssl.certificate.common-name", "ssl.certificate.flags", "ssl.certificate.store-location",
        "ssl.certificate.store-name", "ssl.certificate.thumbprint", "ssl.certificate.use-thumbprint-over-file",
    ];

    private static readonly string[] OfTimerWheel = ["shutdown-timeout", "tick-duration", "ticks-per-wheel"];

    /// <summary>A warning for each such setting.</summary>
    /// <param name="config">The user's settings over the engine's, without the references of the packages.</param>
    /// <param name="hasOwnTransport">False if DotNetty is the transport.</param>
    public static IEnumerable<string> Describe(Config config, bool hasOwnTransport)
    {
        var hasOwnScheduler = config.GetString("akka.scheduler.implementation", "")
            .StartsWith(typeof(TimerScheduler).FullName!, StringComparison.Ordinal);
        return Find("akka.remote.dot-netty.tcp", hasOwnTransport ? OfDotNetty : [], "kv.cluster.transport = kvstore")
            .Concat(Find("akka.scheduler", hasOwnScheduler ? OfTimerWheel : [], "KvStore's scheduler"));

        IEnumerable<string> Find(string section, string[] keys, string cause) =>
            keys.Select(key => $"{section}.{key}").Where(config.HasPath)
                .Select(path => $"{path} has no effect with {cause}");
    }
}
