namespace KvStore.Core.Replication.Context;

/// <summary>How an effect leaves.</summary>
public enum EffectKind : byte
{
    /// <summary>To every replica that has subscribed: fast, at most once.</summary>
    Publish,

    /// <summary>To one replica.</summary>
    Send,

    /// <summary>To every member of this group, whether it has subscribed or not.</summary>
    Broadcast,

    /// <summary>To every member of every group.</summary>
    Announce,
}

/// <summary>One message that the replica wants sent.</summary>
/// <param name="Kind">How.</param>
/// <param name="Replica">The receiver, for <see cref="EffectKind.Send"/>.</param>
/// <param name="Message">What.</param>
/// <param name="AfterWrite">
/// It promises what the items before it hold: it may leave when they are written, and where they can't be it is
/// dropped.
/// </param>
public readonly record struct Effect(EffectKind Kind, IncarnationId Replica, PeerMessage Message, bool AfterWrite);

/// <summary>
/// What the replica wants done, in order. Its owner carries the effects out after every turn and clears it; the list is
/// reused. It is bounded by what one turn can produce, since every turn ends with a drain.
/// </summary>
public sealed class Outbox
{
    private readonly List<Effect> _effects = [];
    private readonly List<LogItem> _items = [];
    private readonly List<LogItem> _queued = [];
    private readonly bool _hasLog;
    private readonly Func<bool> _hasUnreservedVersions;

    internal Outbox(bool hasLog, Func<bool> hasUnreservedVersions) =>
        (_hasLog, _hasUnreservedVersions) = (hasLog, hasUnreservedVersions);

    /// <summary>What must be written, before any effect that asks for it leaves.</summary>
    public IReadOnlyList<LogItem> Items => _items;

    /// <summary>The messages since the last <see cref="Clear"/>.</summary>
    public IReadOnlyList<Effect> Effects => _effects;

    /// <summary>True while items wait for the next <see cref="Flush"/>.</summary>
    internal bool HasUnwritten => _queued.Count > 0;

    /// <summary>Forgets <see cref="Items"/> and <see cref="Effects"/>.</summary>
    public void Clear()
    {
        _effects.Clear();
        _items.Clear();
    }

    /// <summary>Queues an item, to be logged with the next flush.</summary>
    internal void Persist(LogItem item)
    {
        if (_hasLog)
            _queued.Add(item);
    }

    /// <summary>Logs an item in this turn, after the queued ones.</summary>
    internal void PersistNow(LogItem item)
    {
        Persist(item);
        Flush();
    }

    /// <summary>Logs an item in this turn, before the queued ones.</summary>
    internal void PersistAhead(LogItem item)
    {
        if (_hasLog)
            _items.Add(item);
    }

    internal void Flush()
    {
        _items.AddRange(_queued);
        _queued.Clear();
    }

    /// <summary>Replaces the last item of a type that waits to be written. False if there is none.</summary>
    internal bool TryReplaceLast<TItem>(Func<TItem, TItem> replace)
        where TItem : LogItem
    {
        // In its place, because a slot map must be stored after the users that came with it.
        var index = _items.FindLastIndex(static waiting => waiting is TItem);
        if (index >= 0)
            _items[index] = replace((TItem)_items[index]);
        return index >= 0;
    }

    /// <summary>Sends at once to all, in place of a waiting message that this one outdates.</summary>
    internal void Supersede(EffectKind kind, PeerMessage message, Func<PeerMessage, bool> isOutdated)
    {
        var effect = new Effect(kind, IncarnationId.None, message, AfterWrite: false);
        var index = _effects.FindLastIndex(waiting => waiting.Kind == kind && isOutdated(waiting.Message));
        if (index >= 0)
            _effects[index] = effect;
        else
            _effects.Add(effect);
    }

    /// <summary>Publishes what promises nothing that waits to be written.</summary>
    internal void PublishAtOnce(PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Publish, IncarnationId.None, message, AfterWrite: false));

    /// <summary>Publishes what promises the items before it.</summary>
    internal void PublishAfterWrite(PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Publish, IncarnationId.None, message, AfterWrite: true));

    /// <summary>
    /// Sends what promises nothing that waits to be written. It waits only for an exceeded clock reservation, because
    /// messages between voters carry entries.
    /// </summary>
    internal void SendAtOnce(IncarnationId replica, PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Send, replica, message, AfterWrite: _hasUnreservedVersions()));

    /// <summary>Sends a message that has no versions in it, and so never waits for the log.</summary>
    internal void SendWithoutData(IncarnationId replica, PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Send, replica, message, AfterWrite: false));

    /// <summary>Sends what promises the items before it.</summary>
    internal void SendAfterWrite(IncarnationId replica, PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Send, replica, message, AfterWrite: true));

    /// <summary>Broadcasts what promises nothing that waits to be written.</summary>
    internal void BroadcastAtOnce(PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Broadcast, IncarnationId.None, message, AfterWrite: false));

    /// <summary>Sends to all groups what promises nothing that waits to be written.</summary>
    internal void Announce(PeerMessage message) =>
        _effects.Add(new Effect(EffectKind.Announce, IncarnationId.None, message, AfterWrite: false));
}
