using KvStore.Hocon;

namespace KvStore.Host.Configuration;

/// <summary>The file, the environment and the command line together, without KvStore's defaults.</summary>
/// <param name="Settings">Their settings.</param>
/// <param name="Warnings">Sentences about directives of Redis that are not honoured.</param>
/// <param name="IsRedis">Whether they are based on a redis.conf, or on Redis's flags without a file.</param>
internal sealed record UserSettings(HoconObject Settings, IReadOnlyList<string> Warnings, bool IsRedis)
{
    /// <summary>The warnings that concern data or replies.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];
}
