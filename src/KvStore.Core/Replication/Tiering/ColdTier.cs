using KvStore.Core.Log;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Tiering;

// Cold values. Long values leave memory, and are read back from the log and the snapshot, as in Bitcask. Both have
// every value verbatim, so the tier has no format or compaction of its own. An embedded store such as RocksDB would
// write the data again, and outside the simulator.
//
// A ColdValue replaces the value in its record or page. Strings, fields of hashes, JSON documents and chunks can be
// cold. Versions, digests, expiry and undo use only that stub, so the peers cannot tell which of a replica's values are
// cold.
//
// ValuePlacement sees each record that is written or replayed, and notes the positions of its long values. Those in
// memory wait in a CLOCK queue (ResidentValues), in which the fields of a hash share their key's time of use. A
// document of which the log has only patches is stored whole before it leaves (PatchedDocuments). A value that is read
// returns to memory only if its key was used as recently as that of the value it would displace, so a scan displaces
// nothing.
//
// EntryView.Value reads a cold value at once, and blocks the store's thread while it does. That makes every reader
// correct. The frequent readers fetch ahead instead, through IDisk, and then find the value among the RecentValues:
//
//   a command                                  at admission, as a Wait, also for the next commands (ColdKeys, ValueUse)
//   a request above level leader               before its round
//   SORT at level leader or below              the weights, and then the values of the selected elements
//   a snapshot, a sync donor, a backup         the next part of its walk
//   an index, a search's results, a slot move  the next keys (KeyFetches)
//
// A snapshot copies the cold values like any other, and gives each a second position. That counts only once the
// snapshot is published, so a failed one changes nothing. Then the older files are closed: the walk has seen every
// entry that existed throughout, and all others are in the log after its start. Until then the tier keeps its files
// open, so retention and repair may move or delete them.
//
// Every read is checked against the value's hash. If it fails, or takes a leader timeout, ValueRepairs asks all live
// peers for the value, and logs a copy with that hash. It also repeats the read, in case the fault passes. A failure
// counts as a finding of the log's Scrubber, whose snapshot waits for all such values. Until a copy arrives, the value
// is an UnreadableValueException, and never absent:
// * A request that meets it is rolled back, waits for the repair, and runs again (Reruns). If the peers do not answer,
//   it fails with IOERR.
// * A snapshot, a backup, a sync session and a slot move fail, and no snapshot begins by itself. DiskRoom
//   bounds the log meanwhile.
// * An index reads the key again each second, and its queries fail meanwhile.
// * A value that a late renewal brings back returns as its stub.
//
// A start reads a cold document again when the log patches it. If that read fails, so does the start, as for any other
// read of the folder.

/// <summary>
/// Keeps the long values within <c>kv.limits.values-in-memory</c>. The others are read from the log and the snapshot.
/// Without that limit, only the pages of a large return leave memory.
/// </summary>
/// <remarks>
/// Invariants: a value leaves memory only if a segment or a published snapshot has its bytes. A snapshot is published
/// only if it has copied every cold value that is older than itself.
/// </remarks>
public sealed unsafe class ColdTier
{
    /// <summary>The second chances that one turn gives, unless the limit is exceeded by far: 0.1 ms.</summary>
    private const int PassesPerTurn = 512;
    private const int SlackPart = 16;

    /// <summary>A read looks this far for the value that it would displace.</summary>
    private const int PassesPerRead = 16;

    /// <summary>The documents that one turn logs whole are copied on the way. More go to the scratch file.</summary>
    private const int LoggedBytesPerTurn = 4 << 20;

    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly Keyspace _keyspace;
    private readonly WriteScope _scope;
    private readonly ResidentValues _residents;
    private readonly ValueRepairs _repairs;
    private ValuePlacement? _placement;
    private long _loggedBytes;
    private bool _hasUnloggedDocuments;

    internal ColdTier(ReplicaContext context, Peers peers, Contents contents, WriteScope scope)
    {
        (_context, _contents, _keyspace, _scope) = (context, contents, contents.Keyspace, scope);
        _residents = new(_keyspace, contents.Patched);
        _repairs = new(context, peers, _keyspace);
    }

    /// <summary>True if values may leave memory.</summary>
    public bool IsOpen => _placement is not null;

    /// <summary>False until the first value has left memory.</summary>
    public bool IsInUse { get; private set; }

    /// <inheritdoc cref="ReplicaSettings.ValuesInMemoryBytes"/>
    public long LimitBytes => _context.Settings.ValuesInMemoryBytes;

    /// <inheritdoc cref="Keyspace.ColdBytes"/>
    public long Bytes => _keyspace.ColdBytes;

    /// <inheritdoc cref="ColdCounters"/>
    public ColdCounters Counters => Reader.Counters;

    /// <summary>The number of values whose last read has failed, and that no peer has supplied yet.</summary>
    public int Damaged => Reader.Damaged.Count;

    /// <summary>The errors of those that commands no longer wait for.</summary>
    public IEnumerable<UnreadableValueException> Errors =>
        Reader.Damaged.Values.Where(static damage => damage.IsOver).Select(static damage => damage.Error);

    /// <summary>True if there are any of those, so that no snapshot can be taken.</summary>
    public bool BlocksSnapshots => Damaged > 0 && Reader.Damaged.Values.Any(static damage => damage.IsOver);

    /// <summary>The waits for the others.</summary>
    public IEnumerable<Wait> Repairs => Reader.Damaged.Values.Where(static damage => !damage.IsOver);

    /// <summary>The pages of a return that are only on disk.</summary>
    internal ColdBlocks Blocks => field ??= new(_keyspace);

    private ColdReader Reader => _keyspace.Cold;

    // A value that could be cold is no reason to evict a key, or to refuse a write.
    private bool IsMemoryFull => _context.Settings.MemoryLimitBytes is > 0 and var limit
        && _keyspace.MemoryBytes - _contents.Patched.Bytes + _contents.Capacity.Derived.LeastBytes > limit;

    /// <summary>Begins to use a data folder, before its recovery. A second call does nothing.</summary>
    public void Open(IDisk disk, TimeProvider time)
    {
        if (Reader.Files is not null)
            return;
        Reader.Open(disk, time);
        if (LimitBytes == 0)
            return;
        Reader.HasColdValues = true;
        _placement = new(_keyspace, Reader.Files!, _residents, _context.Settings.LeastColdBytes);
    }

    /// <summary>Takes a record of the log that was written or replayed, or of a snapshot that was replayed.</summary>
    public void OnLogged(string file, long offset, ReadOnlyMemory<byte> items)
    {
        try
        {
            Blocks.Place(file, offset, items);
            _placement?.Place(file, offset, items);
        }
        catch (IOException)
        {
            // These values stay in memory until a snapshot has them.
        }
    }

    /// <summary>Takes a block of the snapshot that is being written.</summary>
    /// <exception cref="IOException">The snapshot must fail.</exception>
    public void OnSnapshotBlock(string file, long offset, ReadOnlyMemory<byte> items)
    {
        Blocks.Place(file, offset, items);
        _placement?.Place(file, offset, items);
    }

    /// <summary>Takes a long value that the snapshot has written at an offset, and that no block has shown.</summary>
    /// <exception cref="IOException">The snapshot must fail.</exception>
    public void OnSnapshotValue(string file, long offset, in EntryRecord record) =>
        _placement?.PlaceValue(file, offset, record);

    /// <summary>Reports the end of a snapshot.</summary>
    /// <param name="firstSegment">The first segment that it needs; null if it was not published.</param>
    public void OnSnapshotEnded(long? firstSegment)
    {
        if (firstSegment is { } first)
            Reader.Files?.OnPublished(first);
        else
            Reader.Files?.OnUnpublished();
    }

    /// <summary>Returns the file of the last failed read since the last call, and the failure; null for none.</summary>
    public (string File, string Damage)? TakeFinding()
    {
        (var finding, Reader.Finding) = (Reader.Finding, null);
        return finding;
    }

    /// <inheritdoc cref="ColdReader.BlockingTimer"/>
    public void TimeBlockingReads(Action<long> begin, Action end) => Reader.BlockingTimer = (begin, end);

    /// <inheritdoc cref="ColdReader.OnDone"/>
    public bool OnDone(DiskDone done) => Reader.OnDone(done);

    /// <summary>Moves values into and out of memory. Call it after the log was written, and between commands.</summary>
    public void Settle()
    {
        if (!IsOpen || _scope.IsOpen)
            return;
        while (Reader.ToWarm.TryDequeue(out var read))
            Warm(read);
        _loggedBytes = 0;
        for (var passes = PassesPerTurn; HasExcess(slackBytes: passes > 0 ? 0 : LimitBytes / SlackPart);)
        {
            if (_residents.Step(out var place, out var entry) is { } resident)
                Cool(resident, ref place, entry);
            else
                passes--;
        }
        if (_hasUnloggedDocuments && !_context.Stage.IsRecovering)
        {
            _contents.Patched.CoolAll();
            _hasUnloggedDocuments = false;
        }
        _contents.Coolable.OnSettled(_residents.Bytes + _contents.Patched.Bytes);
        _repairs.Settle();
    }

    /// <summary>The bytes of the cold values under a storage key.</summary>
    public long BytesOf(ReadOnlySpan<byte> key) => _keyspace.ColdEntries.BytesOf(key);

    /// <summary>Begins to read the value of a string or member for a command, if it is cold.</summary>
    public void Fetch(ReadOnlySpan<byte> name, ref ColdFetch fetch)
    {
        if (fetch.BytesLeft <= 0 || !_keyspace.ColdEntries.TryFind(name, out var place, out var entry)
            || !entry.Stored.IsCold)
            return;
        var value = entry.Stored.Cold;
        var isWarmed = !fetch.IsScan && !_keyspace.Uses.IsSuspended
            && DeservesMemory(_keyspace.Uses.IdleMs(place.Key), value.Length);
        fetch.BytesLeft -= value.Length;
        fetch.HasColdValues = true;
        if (Reader.Fetch(value, isWarmed ? name.ToArray() : null) is { } wait)
            fetch.Wait = wait;
    }

    /// <summary>As <see cref="Fetch"/>, for a key's string and its first members.</summary>
    public void FetchAll(ReadOnlySpan<byte> key, ref ColdFetch fetch)
    {
        Fetch(key, ref fetch);
        foreach (var member in _keyspace.ColdEntries.MembersOf(key, fetch.BytesLeft, fetch.MaxMembers) ?? [])
            Fetch(member, ref fetch);
    }

    // Also without a tier of its own, a replica answers its peers.
    internal void Receive(PeerMessage message) => _repairs.Receive(message);

    internal void Tick()
    {
        Reader.Tick();
        if (IsOpen)
            _repairs.Tick();
    }

    private bool HasExcess(long slackBytes) =>
        _residents.Bytes > LimitBytes + slackBytes || (_residents.Bytes > 0 && IsMemoryFull);

    // Only if it was used as recently as the value that it would displace. So a scan displaces nothing.
    private bool DeservesMemory(long idleMs, int length)
    {
        for (var passes = 0; _residents.Bytes + length > LimitBytes; passes++)
        {
            if (length > LimitBytes || passes == PassesPerRead)
                return false;
            if (_residents.Step(out var place, out _) is not null)
                return idleMs <= _keyspace.Uses.IdleMs(place.Key);
        }
        return true;
    }

    private void Warm(ValueRead read)
    {
        var name = read.WarmedName!;
        read.WarmedName = null;
        if (!read.IsLoaded || !_keyspace.ColdEntries.TryFind(name, out var place, out var entry)
            || !entry.Stored.IsCold || Reader.PositionOf(entry.Stored.Cold) != read.Position)
            return;
        var (version, value) = (entry.Version, entry.Stored.Cold);
        if (_keyspace.ColdEntries.Warm(ref place, name, entry, read.Bytes.Span))
            _residents.Set(name, _keyspace.Find(name, out _), version, value);
    }

    private void Cool(Resident resident, ref EntryPlace place, in EntryView entry)
    {
        _residents.RemoveFirst();
        if (Reader.Files!.FileAt(Reader.PositionOf(resident.Value)) is null)
        {
            if (!_keyspace.IsSuspect(place.Slot))
                StoreWhole(resident.Name, entry);
        }
        // Otherwise memory has changed it, which the scrub will find.
        else if (resident.Value.Describes(entry.Value))
        {
            _keyspace.ColdEntries.Cool(ref place, resident.Name, entry, resident.Value);
            IsInUse = true;
        }
    }

    // The log has only patches of it. Once it has the whole, the value joins the queue again.
    private void StoreWhole(byte[] name, in EntryView entry)
    {
        if (_context.Stage.IsRecovering || _loggedBytes >= LoggedBytesPerTurn)
        {
            _hasUnloggedDocuments = true;
        }
        else
        {
            _context.Outbox.Persist(EntriesItem.Of(EntryRecord.Of(name, entry)));
            _loggedBytes += entry.Length;
        }
        _contents.Patched.Add(name, entry.Length);
        IsInUse = true;
    }
}
