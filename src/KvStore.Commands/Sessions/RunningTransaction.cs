using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Sessions;

/// <summary>
/// The EXEC or script that runs now. If it exceeds a limit that Redis does not have, it is rolled back. So the effects
/// that others could observe, such as messages and keyspace events, are held until it ends. Used on the store's turn.
/// </summary>
internal sealed class RunningTransaction(ReplicaData data, RoundEffects round)
{
    /// <summary>Beyond this the held effects take place at once, even if a rollback follows.</summary>
    private const long MaxHeldBytes = 64 << 20;

    /// <summary>What an effect takes beside the bytes that it has copied, roughly.</summary>
    private const int EffectBytes = 128;

    private readonly Queue<(Action Effect, bool SurvivesRollback)> _held = new();
    private long _heldBytes;
    private bool _isBegun;
    private bool _hasKeptWrites;

    /// <summary>True while effects must be given to <see cref="Hold"/>.</summary>
    public bool HoldsEffects { get; private set; }

    /// <summary>True if a write that happens now may be rolled back. An eviction is not.</summary>
    public bool IsWriting => HoldsEffects && data.MayRollBack;

    /// <summary>Whether a rollback would undo a write.</summary>
    public bool HasWritten => data.HasUncommittedWrites;

    /// <summary>The error of the limit for which it must be rolled back; null if there is none.</summary>
    public string? Excess { get; private set; }

    /// <summary>Called after writes were undone, for caches of what they had changed.</summary>
    public Action? RolledBack { get; set; }

    /// <summary>Begins one. Returns false, and does nothing, inside another.</summary>
    public bool TryBegin()
    {
        if (_isBegun)
            return false;
        data.BeginTransaction();
        (_isBegun, HoldsEffects) = (true, true);
        return true;
    }

    /// <summary>Notes that a command was refused or stopped by a limit. Does nothing outside a transaction.</summary>
    public void Exceed(string error)
    {
        if (data.MayRollBack && !_hasKeptWrites)
            Excess = error;
    }

    /// <summary>A script has handled the error, and has run to its end.</summary>
    public void ForgetExcess() => Excess = null;

    /// <summary>Has an effect take place at the commit, or in any case at the end.</summary>
    public void Hold(Action effect, int copiedBytes = 0, bool survivesRollback = false)
    {
        _held.Enqueue((effect, survivesRollback));
        _heldBytes += copiedBytes + EffectBytes;
        if (_heldBytes <= MaxHeldBytes)
            return;
        Release(isRolledBack: false);
        HoldsEffects = true;
    }

    /// <summary>Has a message published at the commit, which for a draft is that of its round.</summary>
    public void HoldMessage(Action publish, int copiedBytes)
    {
        if (!data.IsDrafting)
            Hold(publish, copiedBytes);
        else if (HoldsEffects)
            Hold(() => round.Messages.Add(publish), copiedBytes);
        else
            round.Messages.Add(publish);
    }

    /// <summary>
    /// Commits what was written so far, before a command that may replicate or replace the data. If there was anything,
    /// the transaction is no longer rolled back. Call <see cref="Resume"/> after that command.
    /// </summary>
    public void KeepWrites()
    {
        if (data.IsDrafting)
            return;
        _hasKeptWrites |= HasWritten;
        data.KeepWrites();
        Release(isRolledBack: false);
    }

    /// <summary>Opens a savepoint again, which is also needed to drop overwritten values.</summary>
    public void Resume()
    {
        if (!_isBegun || data.MayRollBack)
            return;
        data.BeginTransaction();
        HoldsEffects = true;
    }

    /// <summary>Commits; or rolls back, and returns the <see cref="Excess"/>.</summary>
    public string? End()
    {
        var excess = Excess;
        (_isBegun, _hasKeptWrites, Excess) = (false, false, null);
        if (excess is null)
        {
            data.EndTransaction();
        }
        else
        {
            var hasWritten = HasWritten;
            data.RollBack();
            if (hasWritten)
                RolledBack?.Invoke();
        }
        Release(isRolledBack: excess is not null);
        return excess;
    }

    private void Release(bool isRolledBack)
    {
        (HoldsEffects, _heldBytes) = (false, 0);
        while (_held.TryDequeue(out var held))
        {
            if (!isRolledBack || held.SurvivesRollback)
                held.Effect();
        }
    }
}
