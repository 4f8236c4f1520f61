using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Statistics;
using KvStore.Commands.Views.Types;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// All that this project needs from the server that runs its commands. Data types and modules do not use it directly,
/// and a test sees to that: they call <see cref="CommandContext"/>. Used on the store's turn.
/// </summary>
internal abstract class CommandHost
{
    public required Replica Replica { get; init; }

    public required TimeProvider Time { get; init; }

    public required CommandTable Table { get; init; }

    public required LookupCounts Lookups { get; init; }

    public required EncodingLimits Encodings { get; init; }

    public ModuleDefaults Defaults { get; } = new();

    public required CheckedStreams CheckedStreams { get; init; }

    public required ModuleCaches Caches { get; init; }

    /// <summary>The bounds on requests, which rise with the protocol.</summary>
    public required RequestLimits Limits { get; set; }

    /// <summary>Collects the keyspace events that commands name; null while nobody listens.</summary>
    public List<(KeyEvent Event, byte[] Key)>? NamedEvents { get; set; }

    /// <inheritdoc cref="CommandContext.ShowsNewerFields"/>
    public abstract bool ShowsNewerFields { get; }

    /// <summary>The most memory that one result may take.</summary>
    public abstract long ResultBytes { get; }

    /// <summary>The memory that a read in steps may take now, with its reply.</summary>
    public abstract long RoomForRead(ref readonly CommandContext context);

    /// <summary>Has the transaction or script around the running command rolled back with this error.</summary>
    public abstract void OnLimitExceeded(string error);

    /// <summary>Logs who ran a call that is <see cref="CommandTraits.Audited"/>.</summary>
    public abstract void Audit(ref readonly CommandContext context);

    /// <inheritdoc cref="CommandContext.MayReadAnyKey"/>
    public abstract bool MayReadAnyKey(ref readonly CommandContext context);

    /// <inheritdoc cref="CommandContext.ReadableKeys"/>
    public abstract Func<byte[], bool> ReadableKeys(ref readonly CommandContext context);

    /// <summary>Makes the waiter of a blocking command, or replies with the limit that it exceeds.</summary>
    public abstract IWaiter? MakeWaiter(
        ref readonly CommandContext context, KeyType type, KeyPositions keys, long timeoutMs, byte[][]? retry);

    /// <summary>Whether the command may leave the deletions in its first key to a <see cref="Removal"/>.</summary>
    public abstract bool MayBeginRemoval(ref readonly CommandContext context);

    /// <summary>Queues a removal in the command's first key, and suspends the command.</summary>
    public abstract void BeginRemoval(ref CommandContext context, Removal removal);

    /// <summary>How many bytes of cold values the command may wait for at once; 0 if it cannot wait.</summary>
    public abstract int ColdBytesToAwait(ref readonly CommandContext context);

    /// <summary>Suspends a command that has changed nothing until a read ends. False if it should go on.</summary>
    public abstract bool TryAwaitCold(ref CommandContext context, Wait read);
}
