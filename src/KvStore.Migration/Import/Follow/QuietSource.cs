using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>Watches a source that must take no writes. The more often it is asked, the less a save can hide.</summary>
internal sealed class QuietSource(SourceNode node, SourceInfo first) : IQuietSource
{
    public SourceNode Node => node;

    public SourceInfo First { get; } = first;

    public SourceInfo Latest { get; private set; } = first;

    public long NowMs => Latest.NowMs;

    public bool HasEvicted => Latest.EvictedKeys != First.EvictedKeys;

    /// <summary>False once a save may have hidden a write.</summary>
    public bool IsCertain { get; private set; } = true;

    /// <summary>Whether a client is known to have written since the last call.</summary>
    public async Task<bool> TookWritesAsync()
    {
        var now = await SourceInfo.AskAsync(node);
        var tookWrites = now.TookWritesSince(Latest);
        (Latest, IsCertain) = (now, IsCertain && tookWrites is not null);
        return tookWrites is true;
    }

    /// <summary>Fails if a client has written.</summary>
    public async Task RequireAsync()
    {
        if (await TookWritesAsync())
            throw new FailedException("not safe to switch: the source still takes writes");
    }
}
