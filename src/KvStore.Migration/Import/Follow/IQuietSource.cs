using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>A server that must take no writes while it is compared with its copy.</summary>
internal interface IQuietSource
{
    SourceNode Node { get; }

    /// <summary>Its time at the last check, in Unix milliseconds.</summary>
    long NowMs { get; }

    /// <summary>Whether it has evicted keys, and did not count that as a write.</summary>
    bool HasEvicted { get; }

    /// <summary>Fails if a client has written.</summary>
    Task RequireAsync();
}
