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
// The original versions decide who wins (MergePrecedence). A winning deletion keeps its rank as a backdated tombstone.
// A winning value needs a new version, because peers refuse entries below their watermark. The merge counts up from the
// watermark and the original versions, and not from the present time, so it loses to writes that are in flight. That is
// safe for three reasons:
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
internal sealed partial class Merge(
    ReplicaContext context, Contents contents, ClientWrites writes, Cutoffs cutoffs, ulong floorClock)
{
    private readonly KnownDeadlines _known = new(contents.RenewalHistory, cutoffs);
    private readonly MergePrecedence _precedence = new(context, contents, cutoffs);
    private Dictionary<HeldStub, ReadOnlyMemory<byte>> _values = [];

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
        _values = values;
        if (key.IsFirstPiece)
            _key = null;
        foreach (var write in key.Writes)
            Apply(key, write);
    }

    private void Apply(HeldKey key, in HeldWrite write)
    {
        // Another replica may have delivered the write since it was held.
        if (!HasUnseenVersion(write))
            return;
        if (write.Kind == EntryKind.Deleted)
        {
            Delete(write);
            return;
        }
        if (write.Kind == EntryKind.Value && _key is null)
            EnterKey(key, write);
        var merged = _precedence.WithLaterDeadlines(write);
        if (merged.HasExpired(context.NowMs))
            Delete(merged);
        else if (write.Kind == EntryKind.Value)
            Put(merged);
    }

    private bool HasUnseenVersion(in HeldWrite write) =>
        cutoffs.IsUnseen(write.Cause) || cutoffs.IsUnseen(write.Version)
        || IsKeyRenewed(write) || IsFieldRenewed(write);

    /// <summary>Whether the majority lacks the write that gave the key its deadline.</summary>
    private bool IsKeyRenewed(in HeldWrite write) => cutoffs.IsUnseen(write.Key.Version);

    /// <summary>Whether the majority lacks the write that gave the field of a hash its deadline.</summary>
    private bool IsFieldRenewed(in HeldWrite write) => cutoffs.IsUnseen(write.Field.Version);

    private bool IsUnseenString(in HeldWrite write) =>
        !StorageKey.NamesMember(write.Name.Span) && cutoffs.IsUnseen(write.Version);

    private void Put(in HeldWrite write)
    {
        if (contents.Live.TryGet(write.Name.Span, out var here))
            PutOverLiveValue(write, here.Version);
        else
            PutWhereAbsent(write);
    }

    private void PutOverLiveValue(in HeldWrite write, VersionStamp here)
    {
        if (_precedence.IsSuperseded(write))
        {
            // The value has lost, but the renewal of its field may still be later than the winner.
            if (IsFieldRenewed(write) && here < write.Field.Version)
                WriteFieldDeadline(write);
            return;
        }
        var isMissingHere = here != write.Version && cutoffs.IsUnseen(write.Version);
        // Peers may already have expired a value that is still live here, so they need it again.
        var mayHaveExpired = _wasAbsent || IsFieldRenewed(write);
        if (isMissingHere || mayHaveExpired)
            WriteValue(write);
    }

    private void PutWhereAbsent(in HeldWrite write)
    {
        if (_precedence.IsSuperseded(write))
        {
            // Later members hide the string, but it has still replaced the earlier ones.
            if (IsUnseenString(write) && HasSeparateMembers(write.Name.Span))
                Delete(write);
            return;
        }
        if (!_known.IsNew(write))
            RestoreOrSetAside(write);
        else if (_known.MayBeCopy(write))
            Restore(write);
        else
            WriteValue(write);
    }

    // The chunks of a string do not count, because later chunks win as a whole.
    private bool HasSeparateMembers(ReadOnlySpan<byte> key) =>
        contents.Live.TypeOfCollection(key) is not (KeyType.None or KeyType.Chunks);

    private void WriteValue(in HeldWrite write, bool reportsRestored = false)
    {
        var name = write.Name.Span;
        // The key's expiry entry must not take the value for a part of a collection that has expired.
        var rule = Keyspace.RuleOf(name);
        Clock = Math.Max(Clock, Math.Max(rule.FromClock, write.Key.Version.Clock));
        if (rule.HasPassed(context.NowMs))
            Clock = Math.Max(Clock, Math.Max(rule.Version.Clock, (ulong)rule.DeadlineMs << HybridClock.CounterBits));
        var deadlineMs = StorageKey.NamesMember(name) ? _keptMs ?? write.Key.Ms : write.Key.Ms;
        var value = write.IsStub ? _values[write.Stub] : write.Value;
        Write(name, new(Stamp(write.Version), EntryKind.Value, deadlineMs, value.Span), reportsRestored);
        if (write.Field != default)
            WriteFieldDeadline(write);
        if (_wasAbsent && StorageKey.NamesMember(name))
            ReplaceLeftoverDeadline(rule, write.Key);
    }

    private void WriteFieldDeadline(in HeldWrite write) => Write(
        StorageKey.Parse(write.Name.Span).As(KeyTypes.FieldDeadline).ToArray(),
        new(Stamp(write.Field.Version), write.Field.Ms == 0 ? EntryKind.Deleted : EntryKind.Value, write.Field.Ms, []));

    // The tombstone keeps its rank, so it spares everything newer. It is written even if the key is absent, because
    // a replica that is away may have an older value.
    private void Delete(in HeldWrite write)
    {
        var name = write.Name.Span;
        // An earlier merge gave its copies of members new versions, which this tombstone may not outrank.
        if (cutoffs.LastCopyClock > 0 && !StorageKey.NamesMember(name))
            _precedence.MembersOf(name, cutoffs.IsCopy).ForEach(member => Delete(member));
        var clock = write.Version.Clock;
        if (Keyspace.TryGet(name, out var here) && here.Version.Clock >= clock)
        {
            if (here.Kind == EntryKind.Deleted || _precedence.IsLater(here.Version, write.Version))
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
}
