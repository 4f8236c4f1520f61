using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Execution.Slices;

/// <summary>
/// Holds the commands that may need memory while a cache evicts in slices, so that other clients are served meanwhile.
/// A script or transaction that has begun cannot wait: it goes on, and the next write waits. Used on the store's turn.
/// </summary>
internal sealed class EvictionWaits(ClientWrites writes)
{
    /// <inheritdoc cref="ClientWrites.IsMakingRoom"/>
    public bool IsActive => writes.IsMakingRoom;

    /// <summary>Evicts a slice for a command that must wait; null if it may go on.</summary>
    public Verdict? Decide(CommandSpec spec, ref CommandContext context)
    {
        var session = context.Session;
        if (session.Waiting is NextSlice or Pause)
            session.Waiting = null;
        // A round holds its requests before the draft.
        if (!IsActive || session.Waiting is not null || session.IsInRounds || !MayGrow(spec, session)
            || context.Server.Loading || context.Server.WriteRefusal is not null)
            return null;
        if (!writes.IsEvictionPaused && writes.MakeRoom())
            return null;
        if (!IsActive)
            return spec.NeedsRoom ? Verdict.Refuse(Errors.OutOfMemory) : null;
        context.Suspend(writes.IsEvictionPaused ? new Pause(writes) : new NextSlice());
        return Verdict.Wait;
    }

    // An import asks for room itself.
    private static bool MayGrow(CommandSpec spec, ClientSession session) => spec.Role == TransactionRole.Executes
        ? session.Transaction is { MayWrite: true }
        : spec.NeedsRoom || spec.IsScript || (spec.Writes && spec.Has(CommandFlags.Admin));

    private sealed class NextSlice : SliceWait
    {
        public override bool IsBlocked => false;
    }

    private sealed class Pause(ClientWrites writes) : ISuspension
    {
        public bool IsOver => !writes.IsEvictionPaused;

        public bool IsBlocked => false;
    }
}
