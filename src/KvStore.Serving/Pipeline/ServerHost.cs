using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Flow;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Serving.Pipeline;

/// <summary>Passes what data commands ask of the server to the parts that own the state.</summary>
internal sealed class ServerHost(CommandParts parts) : CommandHost
{
    public CommandParts Parts => parts;

    /// <inheritdoc/>
    public override bool ShowsNewerFields =>
        !Version.TryParse(parts.RedisVersion, out var version) || version >= new Version(7, 2);

    /// <inheritdoc/>
    public override long ResultBytes => parts.Memory.ResultBytes;

    /// <inheritdoc/>
    public override long RoomForRead(ref readonly CommandContext context)
    {
        var claim = context.Reply.Claim as ReplyClaim;
        // A read that can wait for the memory of others does not fail for it.
        var canWait = !context.IsNested && claim is { WaitsAfterSlice: true };
        var bytes = canWait ? ResultBytes : parts.Memory.ResultBytesBeside(claim?.Bytes ?? 0);
        // One node holds the parts of all groups at once.
        var shares = context.IsPart ? Replica.Groups.Map.Groups.Count : 1;
        return Math.Max(bytes / shares, ReplyBuffer.RetainedBytes);
    }

    /// <inheritdoc/>
    public override void OnLimitExceeded(string error) => parts.Running.Exceed(error);

    /// <inheritdoc/>
    public override void Audit(ref readonly CommandContext context) =>
        context.Server.OnAdministered(context.Session, AuditText.Of(in context));

    /// <inheritdoc/>
    public override bool MayReadAnyKey(ref readonly CommandContext context) =>
        context.Users.MayReadAnyKey(context.Spec, context.Arguments, context.Session.User, context.Session.Database);

    /// <inheritdoc/>
    public override Func<byte[], bool> ReadableKeys(ref readonly CommandContext context) =>
        FoundKeys.ReadableIn(in context);

    /// <inheritdoc/>
    public override IWaiter? MakeWaiter(
        ref readonly CommandContext context, KeyType type, KeyPositions keys, long timeoutMs, byte[][]? retry)
    {
        var waiter = Waiter.Of(in context, type, keys, timeoutMs, retry);
        if (waiter.Bytes > Waiter.MaxBytes)
            context.Reply.Error($"ERR a blocked command may take at most {Waiter.MaxBytes} bytes; wait on fewer keys");
        else if (!parts.Waiters.HasRoomFor(waiter))
            context.Reply.Error($"ERR blocked commands exceed the limit of {WaitQueues.MaxBytes} bytes; not applied");
        else
            return waiter;
        return null;
    }

    /// <inheritdoc/>
    public override bool MayBeginRemoval(ref readonly CommandContext context) =>
        RemovalStart.MayBegin(in context) && parts.Removals.Find(context[context.Spec.Keys.First]) is null;

    /// <inheritdoc/>
    public override void BeginRemoval(ref CommandContext context, Removal removal) =>
        RemovalStart.InKey(ref context, removal);

    /// <inheritdoc/>
    public override int ColdBytesToAwait(ref readonly CommandContext context) =>
        ColdKeys.MayAwait(in context) ? ColdKeys.MaxBytes : 0;

    /// <inheritdoc/>
    public override bool TryAwaitCold(ref CommandContext context, Wait read) => ColdKeys.TryAwait(ref context, read);
}
