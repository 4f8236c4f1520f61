using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage.Cold;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The EXEC or script that runs now. If it exceeds a limit that Redis does not have, it is rolled back. So the effects
/// that others could observe, such as messages and keyspace events, are held until it ends. In a draft they are held
/// until its round is committed. Used on the store's turn.
/// </summary>
/// <param name="scope">Keeps or undoes the writes.</param>
/// <param name="undone">Called when writes are given up, for caches of what they had changed.</param>
internal sealed class RunningTransaction(WriteScope scope, Action undone)
{
    /// <summary>Beyond this the held effects take place at once, even if a rollback follows.</summary>
    private const long MaxHeldBytes = 64 << 20;

    /// <summary>What an effect takes beside the bytes that it has copied, roughly.</summary>
    private const int EffectBytes = 128;

    private readonly Queue<(Action Effect, bool SurvivesRollback)> _held = new();
    private readonly List<NamedEvent> _roundEvents = [];
    private readonly List<Action> _roundMessages = [];
    private readonly List<Action> _afterRound = [];
    private readonly Stack<Action> _undo = new();
    private long _heldBytes;
    private bool _isBegun;
    private bool _hasKeptWrites;
    private bool _isExcessFinal;

    /// <summary>True while effects must be given to <see cref="Hold"/>.</summary>
    public bool HoldsEffects { get; private set; }

    /// <summary>True if a write that happens now may be rolled back. An eviction is not.</summary>
    public bool IsWriting => HoldsEffects && scope.MayRollBack;

    /// <summary>Whether a rollback would undo a write.</summary>
    public bool HasWritten => scope.HasUncommittedWrites;

    /// <summary>The error of the limit for which it must be rolled back; null if there is none.</summary>
    public string? Excess { get; private set; }

    /// <summary>The first value that could not be read. Whoever may run the command again resets this.</summary>
    public UnreadableValueException? Unreadable { get; set; }

    /// <summary>True after an effect that no rollback undoes and that must not be repeated. Reset likewise.</summary>
    public bool HasLastingEffects { get; set; }

    /// <summary>True while messages must be given to <see cref="HoldMessage"/>.</summary>
    public bool HoldsMessages => HoldsEffects || scope.IsDrafting;

    /// <summary>True if the round has messages, and so needs an entry even without a write.</summary>
    public bool HasRoundMessages => _roundMessages.Count > 0;

    /// <summary>Publishes the events of a committed round; null while notifications are off.</summary>
    public Action<NamedMutations>? Announce { get; set; }

    /// <summary>The scripts that the draft has loaded after a SCRIPT FLUSH; null if it has not flushed.</summary>
    public HashSet<object>? ScriptsSinceFlush { get; set; }

    /// <summary>Counts SCRIPT FLUSH and SCRIPT LOAD, whose effects no entry carries.</summary>
    public long ScriptChanges { get; set; }

    /// <summary>Begins one. Returns false, and does nothing, inside another.</summary>
    public bool TryBegin()
    {
        if (_isBegun)
            return false;
        scope.BeginTransaction();
        (_isBegun, HoldsEffects) = (true, true);
        return true;
    }

    /// <summary>Notes that a command was refused or stopped by a limit. Does nothing outside a transaction.</summary>
    public void Exceed(string error)
    {
        if (scope.MayRollBack && !_hasKeptWrites)
            Excess = error;
    }

    /// <summary>As <see cref="Exceed"/>, but no script can handle it: it would take the value for absent.</summary>
    public void Fail(UnreadableValueException cause, string error)
    {
        Unreadable ??= cause;
        Exceed(error);
        _isExcessFinal = Excess is not null;
    }

    /// <summary>A script has handled the error, and has run to its end.</summary>
    public void ForgetExcess() => Excess = _isExcessFinal ? Excess : null;

    /// <summary>Has an effect take place at the commit, or in any case at the end.</summary>
    public void Hold(Action effect, int copiedBytes = 0, bool survivesRollback = false)
    {
        _held.Enqueue((effect, survivesRollback));
        _heldBytes += copiedBytes + EffectBytes;
        if (_heldBytes <= MaxHeldBytes)
            return;
        Release(isRolledBack: false);
        (HoldsEffects, HasLastingEffects) = (true, true);
    }

    /// <summary>Has a change outside the keyspace undone with the writes. Does nothing outside a transaction.</summary>
    public void OnRollback(Action undo)
    {
        if (_isBegun)
            _undo.Push(undo);
    }

    /// <summary>Runs an effect that no rollback undoes: at once, or in a draft when its round has succeeded.</summary>
    public void AfterRound(Action effect)
    {
        if (scope.IsDrafting)
            _afterRound.Add(effect);
        else
            effect();
    }

    /// <summary>Runs or drops those effects, before the round's requests are answered.</summary>
    public void EndRound(bool hasSucceeded)
    {
        if (hasSucceeded)
            _afterRound.ForEach(static effect => effect());
        _afterRound.Clear();
        ScriptsSinceFlush = null;
    }

    /// <summary>Has a message published at the commit, which for a draft is that of its round.</summary>
    public void HoldMessage(Action publish, int copiedBytes)
    {
        if (scope.IsDrafting)
            AddToRound(_roundMessages, publish, copiedBytes);
        else
            Hold(publish, copiedBytes);
    }

    /// <summary>Has the event of a drafted write published when its round is committed.</summary>
    public void HoldEvent(NamedEvent named) => AddToRound(_roundEvents, named, named.Key.Length);

    /// <summary>Publishes the events and messages of a round whose entry has been applied.</summary>
    public void CommitRound(Mutations entry)
    {
        Announce?.Invoke(new(entry, [.. _roundEvents]));
        _roundMessages.ForEach(static publish => publish());
        ClearRound();
    }

    /// <summary>Gives up a round that was not committed.</summary>
    public void DiscardRound()
    {
        EndRound(hasSucceeded: false);
        ClearRound();
        undone();
    }

    public void ClearRound()
    {
        _roundEvents.Clear();
        _roundMessages.Clear();
    }

    /// <summary>
    /// Commits what was written so far, before a command that may replicate or replace the data. If there was anything,
    /// the transaction is no longer rolled back. Call <see cref="Resume"/> after that command.
    /// </summary>
    public void KeepWrites()
    {
        if (scope.IsDrafting)
            return;
        _hasKeptWrites |= HasWritten;
        scope.KeepWrites();
        Release(isRolledBack: false);
    }

    /// <summary>Opens a savepoint again, which is also needed to drop overwritten values.</summary>
    public void Resume()
    {
        if (!_isBegun || scope.MayRollBack)
            return;
        scope.BeginTransaction();
        HoldsEffects = true;
    }

    /// <summary>Commits; or rolls back, and returns the <see cref="Excess"/>.</summary>
    public string? End()
    {
        var excess = Excess;
        (_isBegun, _hasKeptWrites, _isExcessFinal, Excess) = (false, false, false, null);
        if (excess is null)
        {
            scope.EndTransaction();
        }
        else
        {
            var hasWritten = HasWritten;
            scope.RollBack();
            while (_undo.TryPop(out var undo))
                undo();
            if (hasWritten)
                undone();
        }
        if (_undo.Count > 0)
            _undo.Clear();
        Release(isRolledBack: excess is not null);
        return excess;
    }

    private void AddToRound<T>(List<T> effects, T effect, int copiedBytes)
    {
        if (HoldsEffects)
            Hold(() => effects.Add(effect), copiedBytes);
        else
            effects.Add(effect);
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
