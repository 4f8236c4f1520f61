namespace KvStore.Core.Replication.Returning;

/// <summary>The writes that a replica had and the majority lacked, when it learned that it was forgotten.</summary>
public sealed class HeldReturn
{
    internal HeldReturn(ReturnItem item, IReadOnlyList<ReadOnlyMemory<byte>> pages) => (Item, Pages) = (item, pages);

    /// <summary>Its identity and state.</summary>
    public ReturnItem Item { get; internal set; }

    internal IReadOnlyList<ReadOnlyMemory<byte>> Pages { get; }

    internal IEnumerable<HeldWrite> Writes => HeldWrite.ReadAll(Pages);

    internal bool IsLogged => Item.Obstacle != MergeObstacle.OldProtocol;

    internal IEnumerable<LogItem> Items =>
        IsLogged ? [.. Pages.Select(static (page, index) => new HeldWritesItem(index, page)), Item] : [];
}

/// <summary>
/// Keeps the unfinished returns of a replica in memory and in its log, oldest first. There are several only if it is
/// forgotten again, or its owner cannot write their files.
/// </summary>
internal sealed class HeldReturns(ReplicaContext context)
{
    /// <summary>Only a node without a log runs on while it cannot write a file. It then drops the oldest.</summary>
    private const int MaxUnsaved = 16;

    private const ulong PartBit = 1UL << 62;

    private readonly List<HeldReturn> _all = [];
    private readonly List<ReadOnlyMemory<byte>> _restored = [];

    public IReadOnlyList<HeldReturn> All => _all;

    /// <summary>The last change of any return, which may be over.</summary>
    public ReturnItem? Last { get; private set; }

    public HeldReturn? Unmerged => _all.Find(static held => held.Item.Phase <= ReturnPhase.Merging);

    public HeldReturn? Unsaved =>
        context.Stage.IsRecovering ? null : _all.Find(static held => held.Item.Phase == ReturnPhase.Saving);

    /// <summary>True while the only durable copy of some writes is the old keyspace, so it must stay.</summary>
    public bool BlocksLoading => context.Settings.Durable && _all.Exists(static held => !held.IsLogged);

    public IEnumerable<LogItem> Items => _all.SelectMany(static held => held.Items);

    private bool HasFolder => context.Settings.Durable || context.Settings.HasSetAsideFolder;

    public HeldReturn? Find(ReplicaId id) => _all.Find(held => held.Item.Id == id);

    public void Add(HeldReturn held)
    {
        if (!context.Settings.Durable && _all.Count >= MaxUnsaved && Unsaved is { } oldest)
            Enter(oldest, ReturnPhase.Done);
        _all.Add(held);
        foreach (var item in held.Items)
            context.Outbox.Persist(item);
        Update(held, held.Item);
    }

    public void Enter(HeldReturn held, ReturnPhase phase)
    {
        var isAllowed = phase switch
        {
            ReturnPhase.Loading or ReturnPhase.Merging => held.Item.Phase <= ReturnPhase.Merging,
            ReturnPhase.Done => held.Item.Phase >= ReturnPhase.Saving || held.Pages.Count == 0,
            _ => true,
        };
        CorruptStateException.ThrowUnless(isAllowed, "Held writes were merged again, or released too early.");
        var hasFile = held.Pages.Count > 0 && HasFolder;
        Update(held, held.Item with { Phase = phase == ReturnPhase.Saving && !hasFile ? ReturnPhase.Done : phase });
        if (held.IsLogged)
            context.Outbox.Persist(held.Item);
    }

    public void SetAside(HeldReturn held, MergeObstacle obstacle)
    {
        held.Item = held.Item with { Obstacle = obstacle };
        Enter(held, ReturnPhase.Saving);
    }

    /// <summary>Sets aside some writes of a return that is merged, as a return with an id of its own.</summary>
    public void SetAsidePart(HeldReturn held, List<ReadOnlyMemory<byte>> pages)
    {
        var item = held.Item with
        {
            Id = new(held.Item.Id.Value ^ PartBit),
            Pages = pages.Count,
            Phase = ReturnPhase.Saving,
            Obstacle = MergeObstacle.UnknownCutoff,
        };
        if (pages.Count > 0 && HasFolder && Find(item.Id) is null)
            Add(new(item, pages));
    }

    public void Restore(HeldWritesItem page)
    {
        if (page.Index == 0)
            _restored.Clear();
        // It points into the reader's buffer.
        if (page.Index == _restored.Count)
            _restored.Add(page.Writes.ToArray());
    }

    // Pages are missing only if the operator has accepted damage.
    public void Restore(ReturnItem item)
    {
        if (Find(item.Id) is null && (item.Pages == _restored.Count || item.Pages == 0))
            _all.Add(new(item, _restored[..item.Pages]));
        _restored.Clear();
        if (Find(item.Id) is { } held)
            Update(held, item);
    }

    private void Update(HeldReturn held, ReturnItem item)
    {
        Last = held.Item = item;
        if (item.Phase == ReturnPhase.Done)
            _all.Remove(held);
        context.Stage.HasUnmergedWrites = Unmerged is not null;
    }
}
