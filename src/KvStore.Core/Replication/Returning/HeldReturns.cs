namespace KvStore.Core.Replication.Returning;

// The walk that finds a return's writes takes one turn, and reads no long value. It makes an outline of the writes, in
// which long values are stubs. If the writes fit in one step of at most 4 MiB, they are loaded and logged at once. A
// larger return takes these steps:
//
// 1. The replica logs only the cutoffs (ReturnItem.InKeyspace), and stops serving. It keeps its keyspace, which no
//    longer changes.
// 2. It copies the writes into the log, each step once the last is written (HeldCopy). A restart or a snapshot begins
//    the copy again. After one such snapshot, a lack of space causes no other until the copy is complete.
// 3. It logs that the copy is complete, and loads. Beyond the first step, only the outline of each page stays in
//    memory, also in a replay. Snapshots copy these pages, and give them new positions (ColdBlocks).
// 4. The merge decides by the outline, and reads the values of one slice at a time. It waits while its log or its peers
//    are behind.
//
// An outline takes about 200 bytes of memory for each write, besides its name.
//
// A value that cannot be read is never left out: the return waits for it, and logs why. A node without a data folder
// takes the same steps, but all its pages stay in memory.
//
// A return that does not fit into memory is set aside. If the pages would not fit, the file is written from the old
// keyspace. If the outline does not fit, the file gets that whole keyspace.

/// <summary>
/// Keeps the unfinished returns of a replica in memory and in its log, oldest first. There are several only if it is
/// forgotten again, or its owner cannot write their files.
/// </summary>
internal sealed class HeldReturns(ReplicaContext context, HeldStorage storage, LoadLimit memory)
{
    /// <summary>Only a node without a log runs on while it cannot write a file. It then drops the oldest.</summary>
    private const int MaxUnsaved = 16;

    private const ulong PartBit = 1UL << 62;

    private readonly List<HeldReturn> _all = [];
    private HeldPages _restored = new();
    private HeldCopy? _copy;

    public IReadOnlyList<HeldReturn> All => _all;

    /// <summary>The last change of any return, which may be over.</summary>
    public ReturnItem? Last { get; private set; }

    public HeldReturn? Unmerged => _all.Find(static held => held.Item.Phase <= ReturnPhase.Merging);

    public HeldReturn? Uncopied => _all.Find(static held => held.NeedsCopy);

    public HeldReturn? Unsaved => context.Stage.IsRecovering
        ? null
        : _all.Find(static held => held.Item.Phase == ReturnPhase.Saving && !held.NeedsCopy);

    /// <summary>True while some writes are in the old keyspace, so it must stay.</summary>
    public bool BlocksLoading => _all.Exists(static held => held.IsInKeyspace);

    /// <summary>True if some pages are only on disk.</summary>
    public bool IsCold => _all.Exists(static held => held.Pages.IsCold);

    /// <inheritdoc cref="HeldCopy.Failure"/>
    public string? CopyFailure => _copy?.Failure;

    /// <summary>False if nothing can be set aside.</summary>
    public bool HasFolder => context.Settings.Durable || context.Settings.HasSetAsideFolder;

    /// <summary>
    /// True if writes that do not fit into memory are set aside. With a log they are not, because their values are on
    /// disk, and a restart with more memory can still merge them.
    /// </summary>
    public bool SetsAsideForMemory => context.Settings is { Durable: false, HasSetAsideFolder: true };

    public HeldReturn? Find(ReplicaId id) => _all.Find(held => held.Item.Id == id);

    /// <summary>The items of all returns as they are now. A cold page is read when its turn comes.</summary>
    public IEnumerable<LogItem> BeginSnapshot()
    {
        if (_copy is not null && Uncopied is { } held)
            held.IsCopyRepeated = true;
        _copy = null;
        return _all.ConvertAll(static held => held.Items).SelectMany(static items => items);
    }

    /// <summary>Holds writes of the keyspace. If they exceed one step, their values stay there for now.</summary>
    /// <param name="item">The return.</param>
    /// <param name="writes">Their outline; null if it does not fit.</param>
    /// <param name="outlineBytes">Its memory.</param>
    /// <exception cref="Storage.Cold.UnreadableValueException">Nothing is held.</exception>
    public void Hold(ReturnItem item, IEnumerable<HeldWrite>? writes, long outlineBytes)
    {
        var inKeyspace = item with { Pages = ReturnItem.InKeyspace };
        if (writes is null)
        {
            Add(new(inKeyspace, new()));
            return;
        }
        var payloadBytes = writes.Sum(static write => write.PayloadBytes);
        if (payloadBytes <= storage.StepBytes)
        {
            var pages = HeldPages.Load(writes);
            Add(new(item with { Pages = pages.Count }, pages));
            return;
        }
        var isTooLarge = SetsAsideForMemory && !memory.Fits(payloadBytes + (2 * outlineBytes));
        Add(new(inKeyspace, new()) { Outline = writes, OutlineBytes = outlineBytes, IsTooLarge = isTooLarge });
    }

    public void Add(HeldReturn held)
    {
        Keep(held);
        Log(held.Items);
        Update(held, held.Item);
    }

    /// <summary>Logs the next values of a return that <see cref="HeldReturn.NeedsCopy"/>.</summary>
    public void CopyStep(HeldReturn held)
    {
        if (TryCopy(held.Item.Id, held.Writes) is not { } pages)
            return;
        (held.Pages, held.Item) = (pages, held.Item with { Pages = pages.Count });
        (held.Outline, held.OutlineBytes) = (null, 0);
        Enter(held, held.Item.Phase);
    }

    public void Enter(HeldReturn held, ReturnPhase phase)
    {
        var isAllowed = phase switch
        {
            ReturnPhase.Loading or ReturnPhase.Merging => held.Item.Phase <= ReturnPhase.Merging,
            ReturnPhase.Done => held.Item.Phase >= ReturnPhase.Saving || held.Item.Pages == 0,
            _ => true,
        };
        CorruptStateException.ThrowUnless(isAllowed, "Held writes were merged again, or released too early.");
        if (phase == ReturnPhase.Saving && !CanSave(held.Item.Pages))
            phase = ReturnPhase.Done;
        Update(held, held.Item with { Phase = phase });
        Log([held.Item]);
    }

    public void SetAside(HeldReturn held, MergeObstacle obstacle)
    {
        held.Item = held.Item with { Obstacle = obstacle };
        Enter(held, ReturnPhase.Saving);
    }

    /// <summary>
    /// Sets aside some writes of a return that is merged, as a return with an id of its own. False if that takes
    /// further calls.
    /// </summary>
    public bool TrySetAsidePart(HeldReturn held, IReadOnlyList<HeldWrite> writes)
    {
        var id = new ReplicaId(held.Item.Id.Value ^ PartBit);
        if (!CanSave(writes.Count))
            return true;
        // An earlier attempt at this merge has already set them aside.
        if (Find(id) is not null)
            return true;
        if (TryCopy(id, writes) is not { } pages)
            return false;
        var part = new HeldReturn(held.Item with { Id = id, Pages = pages.Count }, pages);
        Keep(part);
        SetAside(part, MergeObstacle.UnknownCutoff);
        return true;
    }

    public void Restore(HeldWritesItem page)
    {
        if (page.Index == 0)
            _restored = new();
        // It points into the reader's buffer.
        if (page.Index == _restored.Count)
            _restored.AddLogged(page.Writes.ToArray(), storage);
        Account();
    }

    public void Restore(ReturnItem item)
    {
        var pages = RestoredPagesOf(item);
        _restored = new();
        if (pages is not null)
            Adopt(item, pages);
        if (Find(item.Id) is { } held)
            Update(held, item with { Pages = held.Item.Pages });
    }

    // Null if the item only changes the state of a known return, or if the operator has accepted the loss of its pages.
    private HeldPages? RestoredPagesOf(ReturnItem item)
    {
        if (item.Pages is 0 or ReturnItem.InKeyspace)
            return new();
        return item.Pages == _restored.Count ? _restored : null;
    }

    // Replayed pages either begin a return, or complete the copy of one whose values were still in the keyspace.
    private void Adopt(ReturnItem item, HeldPages pages)
    {
        if (Find(item.Id) is not { } held)
            _all.Add(new(item, pages));
        else if (held.IsInKeyspace)
            (held.Pages, held.Item) = (pages, item);
    }

    // A backup needs at least one page or write, and a folder for its file.
    private bool CanSave(int count) => count > 0 && HasFolder;

    private void Account()
    {
        var keptBytes = _all.Sum(static held => held.Pages.MemoryBytes + held.OutlineBytes);
        memory.HeldBytes = keptBytes + _restored.MemoryBytes;
    }

    private void Keep(HeldReturn held)
    {
        var isFull = !context.Settings.Durable && _all.Count >= MaxUnsaved;
        if (isFull && Unsaved is { } oldest)
            Enter(oldest, ReturnPhase.Done);
        _all.Add(held);
    }

    private HeldPages? TryCopy(ReplicaId id, IEnumerable<HeldWrite> writes)
    {
        if (_copy?.Id != id)
            (_copy, _restored) = (new(id, writes.GetEnumerator(), context.Outbox, storage), new());
        return _copy.Step() ? _copy.Pages : null;
    }

    // A replay drops the pages that it has collected when it meets the item of any return.
    private void Log(IEnumerable<LogItem> items)
    {
        foreach (var item in items)
        {
            _copy = null;
            context.Outbox.Persist(item);
        }
    }

    private void Update(HeldReturn held, ReturnItem item)
    {
        Last = held.Item = item;
        if (item.Phase == ReturnPhase.Done)
            _all.Remove(held);
        if (_all.Count == 0)
            storage.Blocks.Clear();
        Account();
        context.Stage.HasUnmergedWrites = Unmerged is not null;
    }
}
