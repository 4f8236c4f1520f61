using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

// A replica that the voters forgot (AbsentReplicas) cannot rejoin by anti-entropy, because the tombstones that it
// missed are gone. Instead, Returns takes it through three phases:
//
// 1. Loading. It finds the writes that only it has (Cutoffs), holds them in its log (HeldReturns), and loads a peer's
//    keyspace under a new identity.
// 2. Merging. It writes the winners again, in one write or key by key (MergeRun). KnownDeadlines decides whether a
//    renewal restores a key that the majority no longer has.
// 3. Saving. It serves, and writes merged.kvb, or a set-aside backup if versions cannot decide.
//
// The original versions decide who wins. A winning deletion keeps its rank as a backdated tombstone. A winning value
// needs a new version, because peers refuse entries below their watermark. The merge counts up from the watermark and
// the original versions, and not from the present time, so it loses to writes that are in flight. That is safe for
// three reasons:
//
// * A registered replica that does not serve reports nothing as synced, so no watermark rises. The highest one in the
//   reports of all replicas bounds them. If a report is missing, the replica's own clock is the bound.
// * Until it has merged, its own mark has the clock 0, so no peer claims to have what it has yet to stamp.
// * It also reports no slot map, so no barrier of a slot move passes.
//
// The first reason also makes a merge idempotent: after a crash, each key has the merged value, a later one or its
// tombstone.
//
// Two forgotten replicas may share writes. So a merge ends with receipts in the registry, which name the origins that
// it has merged and its own last mutation (MergeReceipt). Replicas that return together take turns. The second leaves
// out what a receipt covers, and its other writes win over the first one's copies.
//
// A backup followed by `kv restore --newer` would not do. A restore stamps the present time, which beats writes in
// flight. A backup has no versions for deadlines, so a PERSIST would lose to an older EXPIRE. And a node without
// durability may have no folder to write to.

/// <summary>
/// Merges held writes into a freshly loaded keyspace: last writer wins, by their original versions. A winner is written
/// again as this replica's mutation, because peers refuse entries below their watermark. It gets the lowest clock that
/// they accept, and so loses to the writes that are in flight meanwhile. Repeating a merge changes nothing.
/// </summary>
internal sealed class Merge(
    ReplicaContext context, Contents contents, ClientWrites writes, Cutoffs cutoffs, ulong floorClock)
{
    private readonly KnownDeadlines _known = new(contents.RenewalHistory, cutoffs);
    private Dictionary<HeldStub, ReadOnlyMemory<byte>> _values = [];

    // The current key from its first value on, whether it was absent before, and the fate of its earlier values.
    private byte[]? _key;
    private bool _wasAbsent;
    private Restoration _restoration;
    private bool _isReported;

    // The deadline of that key, if it has not taken the renewal.
    private long? _keptMs;

    /// <summary>The clock of the last mutation.</summary>
    public ulong Clock { get; private set; } = Math.Max(floorClock, cutoffs.LastCopyClock);

    /// <summary>The values that are <see cref="Restoration.SetAside"/>.</summary>
    public List<HeldWrite> Undecided { get; } = [];

    private Keyspace Keyspace => contents.Keyspace;

    /// <summary>
    /// Merges one key, or its next piece. That must be one transaction, also because a repeated merge would take the
    /// rest of a restored key for deleted.
    /// </summary>
    /// <param name="key">The writes.</param>
    /// <param name="values">The values of their stubs.</param>
    public void Apply(HeldKey key, Dictionary<HeldStub, ReadOnlyMemory<byte>> values)
    {
        (_key, _values) = (key.IsFirstPiece ? null : _key, values);
        foreach (var write in key.Writes)
            Apply(key, write);
    }

    private void Apply(HeldKey key, in HeldWrite write)
    {
        if (!cutoffs.IsUnseen(write.Cause) && !cutoffs.IsUnseen(write.Version)
            && !cutoffs.IsUnseen(write.Key.Version) && !cutoffs.IsUnseen(write.Field.Version))
            return;
        if (write.Kind == EntryKind.Deleted)
        {
            Delete(write);
            return;
        }
        if (write.Kind == EntryKind.Value && _key is null)
            EnterKey(key, write);
        var merged = WithLaterDeadlines(write);
        if (merged.HasExpired(context.NowMs))
            Delete(merged);
        else if (write.Kind == EntryKind.Value)
            Put(merged);
    }

    private void EnterKey(HeldKey key, in HeldWrite write)
    {
        (_key, _keptMs, _isReported) = (key.Name, null, false);
        var isString = contents.Live.TryGet(_key, out var entry, out var type);
        var currentMs = isString ? entry.ExpiresAtMs : Keyspace.ExpiryOfCollection(_key);
        _wasAbsent = type == KeyType.None || contents.Expiry.Planner.MayBeCollected(_key, currentMs);
        _restoration = !_wasAbsent && !key.IsSplit ? Restoration.StaysAbsent
            : key.AllWrites.Any(NeedsWholeKey) ? Restoration.Restored
            : _known.Judge(StorageKey.Parse(_key).Expiry, write.Key, context.NowMs);
        // The key may be here only because an interrupted merge has restored its first pieces.
        if (!_wasAbsent && _restoration == Restoration.Restored)
            _restoration = Restoration.SetAside;
        // A new string carries its own deadline, unless it was renewed since.
        var isReplaced = !StorageKey.NamesMember(write.Name.Span) && cutoffs.IsUnseen(write.Version)
            && (write.Key.Version == write.Version || !IsLater(Keyspace.NewestVersion(_key), write.Version));
        if (!_wasAbsent && !isReplaced && write.Key.Ms != currentMs && cutoffs.IsUnseen(write.Key.Version))
            Renew(_key, write.Key, currentMs, isString);
    }

    // A changed chunk is a write of its string. And a tombstone that is still here shows that the key has expired.
    private bool NeedsWholeKey(HeldWrite write) => write.Kind == EntryKind.Value && (_known.IsNew(write)
        ? StorageKey.Parse(write.Name.Span).Collection == KeyType.Chunks
        : Keyspace.TryGet(write.Name.Span, out var here) && here.Kind != EntryKind.Deleted
            && here.Version <= write.Version
            && contents.Live.DeadlineOf(write.Name.Span) is not 0 and var deadlineMs && deadlineMs <= context.NowMs);

    // The majority has seen and removed the value. It comes back only if it may have expired in spite of a renewal.
    private bool MayRestore(in HeldWrite write)
    {
        var name = write.Name.Span;
        var ofField = _known.Judge(StorageKey.Parse(name).As(KeyTypes.FieldDeadline), write.Field, context.NowMs);
        if (_restoration == Restoration.Restored || ofField == Restoration.Restored || Keyspace.HasLapsed(name))
            return true;
        if (_restoration == Restoration.SetAside || ofField == Restoration.SetAside)
            Undecided.Add(write);
        return false;
    }

    private void Renew(byte[] key, Deadline deadline, long currentMs, bool isString)
    {
        var (rule, _, oldestClock) = Keyspace.ExpiryStateOf(key);
        if (deadline.HasPassed(context.NowMs) || IsLater(rule.Version, deadline.Version)
            || (Keyspace.TryGet(key, out var own) && IsLater(own.Version, deadline.Version)))
            return;
        // A collection that is all newer may have replaced the renewed one, so its life is never shortened.
        var isLonger = currentMs != 0 && (deadline.Ms == 0 || deadline.Ms > currentMs);
        if (!isString && oldestClock > deadline.Version.Clock && !isLonger)
        {
            _keptMs = currentMs;
            return;
        }
        var renewal = isString
            ? new(VersionStamp.None, deadline.Ms, 0, 0)
            : contents.Expiry.Planner.Renewal(key, deadline.Ms, isRewritten: false);
        var value = renewal.Write(stackalloc byte[ExpiryRule.MaxValueBytes]);
        var name = StorageKey.Parse(key).Expiry.ToArray();
        Write(name, new(Stamp(deadline.Version), EntryKind.Value, deadline.Ms, value));
    }

    private HeldWrite WithLaterDeadlines(in HeldWrite write)
    {
        var rule = Keyspace.RuleOf(write.Name.Span);
        var field = Deadline.OfField(Keyspace, write.Name.Span, write.Version);
        var isRenewed = IsLater(rule.Version, write.Key.Version)
            && rule.Version.Incarnation != context.Identity.Incarnation
            && (rule.Governs(write.Version) || rule.DeadlineMs == 0);
        return write with
        {
            Key = isRenewed ? write.Key with { Ms = rule.DeadlineMs } : write.Key,
            Field = IsLater(field.Version, write.Field.Version) ? field : write.Field,
        };
    }

    private void Put(in HeldWrite write)
    {
        var name = write.Name.Span;
        var isFieldRenewed = cutoffs.IsUnseen(write.Field.Version);
        var isLive = contents.Live.TryGet(name, out var here);
        if (IsSuperseded(write) || (isLive && here.Version == write.Version && !_wasAbsent && !isFieldRenewed))
        {
            if (isLive && isFieldRenewed && here.Version < write.Field.Version)
                WriteFieldDeadline(write);
            // Later members hide the string, but it has still replaced the earlier ones. Later chunks win whole.
            else if (!isLive && !StorageKey.NamesMember(name) && cutoffs.IsUnseen(write.Version)
                && contents.Live.TypeOfCollection(name) is not (KeyType.None or KeyType.Chunks))
                Delete(write);
            return;
        }
        var isRestored = !isLive && !_known.IsNew(write);
        if (isRestored ? !MayRestore(write) : !cutoffs.IsUnseen(write.Version) && !_wasAbsent && !isFieldRenewed)
            return;
        // The key's expiry entry must not take the value for a part of a collection that has expired.
        var rule = Keyspace.RuleOf(name);
        Clock = Math.Max(Clock, Math.Max(rule.FromClock, write.Key.Version.Clock));
        if (rule.HasPassed(context.NowMs))
            Clock = Math.Max(Clock, Math.Max(rule.Version.Clock, (ulong)rule.DeadlineMs << HybridClock.CounterBits));
        var deadlineMs = StorageKey.NamesMember(name) ? _keptMs ?? write.Key.Ms : write.Key.Ms;
        var value = write.IsStub ? _values[write.Stub] : write.Value;
        var entry = new EntryView(Stamp(write.Version), EntryKind.Value, deadlineMs, value.Span);
        Write(name, entry, reportsRestored: isRestored && !_isReported);
        // A whole key is reported once, and a field that was renewed by itself each time.
        _isReported |= isRestored && (_restoration == Restoration.Restored || !isFieldRenewed);
        if (write.Field != default)
            WriteFieldDeadline(write);
        // The deadline of a collection that the majority has emptied would outlast the renewal.
        if (_wasAbsent && rule is { IsOfCollection: true, DeadlineMs: not 0 } && !rule.HasPassed(context.NowMs)
            && rule.DeadlineMs != write.Key.Ms && StorageKey.NamesMember(name))
            Renew(_key!, write.Key, rule.DeadlineMs, isString: false);
    }

    private bool IsSuperseded(in HeldWrite write)
    {
        var name = write.Name.Span;
        if (!IsLater(Keyspace.NewestVersion(name), write.Version))
            return false;
        if (StorageKey.NamesMember(name) || Keyspace.FlushVersion > write.Version
            || (Keyspace.TryGet(name, out var own) && IsLater(own.Version, write.Version)))
            return true;
        // Later removals from a collection do not undo the string that has replaced it.
        var version = write.Version;
        return MembersOf(name, member => IsLater(member, version)).Count > 0;
    }

    private bool IsLater(VersionStamp here, VersionStamp held) =>
        here > held && !(cutoffs.IsUnseen(held) && cutoffs.IsCopy(here));

    private List<HeldWrite> MembersOf(ReadOnlySpan<byte> key, Func<VersionStamp, bool> isWanted)
    {
        var members = new Members(key.ToArray(), contents.Live.TypeOfCollection(key), isWanted);
        contents.Live.VisitMembers(key, ref members);
        return members.Found;
    }

    private void WriteFieldDeadline(in HeldWrite write) => Write(
        StorageKey.Parse(write.Name.Span).As(KeyTypes.FieldDeadline).ToArray(),
        new(Stamp(write.Field.Version), write.Field.Ms == 0 ? EntryKind.Deleted : EntryKind.Value, write.Field.Ms, []));

    // The tombstone keeps its rank, so it spares everything newer. It is written even if the key is absent, because
    // a replica that is away may have an older value.
    private void Delete(in HeldWrite write)
    {
        var name = write.Name.Span;
        if (cutoffs.LastCopyClock > 0 && !StorageKey.NamesMember(name))
            MembersOf(name, cutoffs.IsCopy).ForEach(member => Delete(member));
        var clock = write.Version.Clock;
        if (Keyspace.TryGet(name, out var here) && here.Version.Clock >= clock)
        {
            if (here.Kind == EntryKind.Deleted || IsLater(here.Version, write.Version))
                return;
            clock = here.Version.Clock + 1;
        }
        Write(name, EntryView.Backdated(Stamp(write.Version with { Clock = clock }), clock));
        contents.BackdatedClock = Math.Max(contents.BackdatedClock, Clock);
    }

    private VersionStamp Stamp(VersionStamp above)
    {
        Clock = Math.Max(Clock, above.Clock) + 1;
        context.Clock.Observe(Clock);
        return new(Clock, context.Identity.Incarnation);
    }

    private void Write(ReadOnlySpan<byte> name, in EntryView entry, bool reportsRestored = false)
    {
        contents.RenewalHistory.Note(name, entry.Version);
        if (contents.Write(name, entry, out var replaced, out var stored) != ApplyOutcome.Applied)
            return;
        writes.Publish(name, stored, reportsRestored ? entry.Version : replaced);
        if (reportsRestored)
            contents.Conflicts.NoteRestored(EntryRecord.Of(name, entry));
    }

    private sealed class Members(byte[] owner, KeyType type, Func<VersionStamp, bool> isWanted) : IEntryVisitor
    {
        public List<HeldWrite> Found { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (!isWanted(entry.Version))
                return;
            var parsed = StorageKey.Parse(owner);
            var name = new StorageKey(parsed.Database, parsed.Key, type, key).ToArray();
            Found.Add(new(EntryKind.Value, name, entry.Version, entry.Version));
        }
    }
}
