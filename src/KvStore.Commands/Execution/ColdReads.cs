using KvStore.Core.Replication.Tiering;
using KvStore.Core.Storage;

namespace KvStore.Commands.Execution;

/// <summary>
/// Fetches cold values that a command finds while it runs, as SORT does, so that it can wait for them while other
/// clients run. The server fetches the values that a command's arguments name.
/// </summary>
internal sealed class ColdReads
{
    private readonly ColdTier _tier;
    private ColdFetch _fetch;

    private ColdReads(ColdTier tier, int maxBytes) => (_tier, _fetch) = (tier, new(maxBytes) { IsScan = true });

    public bool HasRoom => _fetch.BytesLeft > 0;

    /// <summary>True if a value has had to be read from the disk.</summary>
    public bool HasMissed => _fetch.Wait is not null;

    /// <summary>Returns null if no value is cold, or if the command cannot wait.</summary>
    public static ColdReads? For(ref readonly CommandContext context) =>
        context.Host.ColdBytesToAwait(in context) is > 0 and var bytes ? new(context.Host.Replica.Cold, bytes) : null;

    /// <summary>Begins to read a member, or all of a key, by its storage name.</summary>
    public void Fetch(ReadOnlySpan<byte> name)
    {
        if (StorageKey.NamesMember(name))
            _tier.Fetch(name, ref _fetch);
        else
            _tier.FetchAll(name, ref _fetch);
    }

    /// <summary>Suspends the command, which must have changed nothing. False if it should go on.</summary>
    public bool TryAwait(ref CommandContext context) =>
        _fetch.Wait is { } read && context.Host.TryAwaitCold(ref context, read);
}
