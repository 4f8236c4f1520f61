using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>What became of an entry that was offered to the keyspace.</summary>
public enum ApplyOutcome
{
    /// <summary>It is what the key has now.</summary>
    Applied,

    /// <summary>The keyspace had it already.</summary>
    Same,

    /// <summary>The keyspace has a newer one, or the flush version is above it.</summary>
    Superseded,

    /// <summary>
    /// The keyspace had other content under the same version, which no sound cluster produces. The greater content hash
    /// stays, so that replicas agree even so.
    /// </summary>
    Diverged,

    /// <summary>
    /// As <see cref="Diverged"/>, in a slot whose records can't be trusted: what was offered took the place of what had
    /// rotted.
    /// </summary>
    Restored,
}

/// <content>Merges one entry: the last writer wins.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>
    /// A member's value up to this size is copied before it is written, and a longer one is looked up after.
    /// </summary>
    private const int CopiedValueBytes = 256;

    private readonly byte[] _written = new byte[CopiedValueBytes];

    /// <summary>False if the entry that was applied last can have no <see cref="TypeConflictOf"/>.</summary>
    internal bool LastKeyHasSeveralSets { get; private set; }

    /// <summary>Keeps <paramref name="entry"/> if it is newer than what the key has.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">The entry; its value may be the one that the keyspace has for the key.</param>
    /// <param name="previous">The version that the key had; <see cref="VersionStamp.None"/> for none.</param>
    /// <param name="stored">The entry as the keyspace has it now, where the outcome is
    /// <see cref="ApplyOutcome.Applied"/>.</param>
    /// <param name="displaced">Is shown the older entry before it is overwritten.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ApplyOutcome Apply(
        ReadOnlySpan<byte> key, in EntryView entry, out VersionStamp previous, out EntryView stored,
        DisplacedEntry? displaced = null)
    {
        Locate(key, out var place);
        return ApplyAt(ref place, key, entry, out previous, out stored, displaced);
    }

    /// <summary>As <see cref="Apply"/>, at the place that a lookup has found for the key.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ApplyOutcome ApplyAt(
        scoped ref EntryPlace place, ReadOnlySpan<byte> key, scoped in EntryView entry, out VersionStamp previous,
        out EntryView stored, DisplacedEntry? displaced)
    {
        previous = VersionStamp.None;
        stored = default;
        if (IsFlushed(key, entry.Version))
            return ApplyOutcome.Superseded;
        if (_newest < entry.Version)
            _newest = entry.Version;
        // A new member must be newer than what its key was given since.
        previous = place.Exists ? place.Version(_codec) : place.OwnVersion(_codec);
        if (previous > entry.Version || (previous == entry.Version && !place.Exists))
            return ApplyOutcome.Superseded;
        var outcome = ApplyOutcome.Applied;
        if (previous == entry.Version)
        {
            if (!Replaces(ref place, entry, out outcome))
                return outcome;
            previous = outcome == ApplyOutcome.Applied ? VersionStamp.None : previous;
        }
        else if (displaced is not null && place.Exists && previous > displaced.Known)
        {
            Show(ref place, displaced);
        }
        Store(ref place, key, entry, ref previous, out stored);
        return outcome;
    }

    /// <summary>
    /// The deadline that a renewal written at a time replaces, also if it has passed since, and the version of the
    /// key's last write or renewal. Null if nothing shows it.
    /// </summary>
    internal (long Ms, VersionStamp SetBy)? DeadlineOfKey(ReadOnlySpan<byte> key, long atMs)
    {
        var place = Find(key, out var partition);
        var members = partition.MembersOf(place.Key);
        var own = place.Exists ? place.Read(_codec) : default;
        var rule = members.Rule;
        var setBy = own.Version > rule.Version ? own.Version : rule.Version;
        if (members.VisibleAt(atMs) is { Exists: true } set)
            return (members.ExpiresAtMs(set), setBy);
        if (place.Exists && own.Kind != EntryKind.Deleted && !members.WithValues.Exists)
            return (rule.DeadlineOf(own.Version, own.ExpiresAtMs), setBy);
        return rule.Exists ? (rule.DeadlineMs, setBy) : null;
    }

    /// <summary>Takes an entry out without a tombstone. What it has replaced or covered does not come back.</summary>
    internal void Remove(ReadOnlySpan<byte> name)
    {
        var place = Find(name, out var partition);
        partition.Remove(ref place);
        // It may have been the expiry entry that decides which expired values are missing.
        if (Find(OwnerOf(name), out _) is var key && key.Key != null)
            partition.Expirer.ReviewKey(key, _nowMs);
    }

    internal PackedBuilder CreateBuilder() => new(_codec);

    /// <summary>Whether a key has no entry of any kind, and nobody needs to see its members one by one.</summary>
    internal bool MayAddWhole(ReadOnlySpan<byte> key) =>
        !Changes.HasListeners && UndoLog is null && MembersOf(key).Key == null;

    /// <summary>Stores a client's new collection under a key for which <see cref="MayAddWhole"/> is true.</summary>
    internal void Add(ReadOnlySpan<byte> key, PackedBuilder members)
    {
        var partition = LocateOwner(key, out var place);
        CorruptStateException.ThrowUnless(
            place.Key == null && members.Newest > _newestFlush, "A key was written while its collection was built.");
        members.Store(partition, ref place, key);
        Uses.Touch(place.Key, place.Hash);
        if (_newest < members.Newest)
            _newest = members.Newest;
    }

    /// <summary>Completes the write of a document that was patched in place.</summary>
    internal void NotePatched(ReadOnlySpan<byte> name, EntryPlace place)
    {
        var stored = place.Read(_codec);
        if (_newest < stored.Version)
            _newest = stored.Version;
        Uses.Touch(place.Key, place.Hash);
        if (Changes.HasListeners)
            Changes.ReportWritten(name, stored, isVisible: true);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Show(ref EntryPlace place, DisplacedEntry displaced) => displaced.Keep(place.Read(_codec));

    // Whether an entry takes the place of one with the same version.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool Replaces(ref EntryPlace place, in EntryView entry, out ApplyOutcome outcome)
    {
        var local = place.Read(_codec);
        var isMissing = local.Kind == EntryKind.Missing;
        var mine = ContentHash.OfEntry(
            isMissing ? new(local.Version, EntryKind.Expired, local.ExpiresAtMs, local.Value) : local);
        var theirs = ContentHash.OfEntry(entry);
        isMissing |= IsReplaying && place.Type == KeyType.Json && local.IsLapsed;
        outcome = mine != theirs ? IsSuspect(place.Slot) ? ApplyOutcome.Restored : ApplyOutcome.Diverged
            : (isMissing || (IsRecovering && local.IsLapsed)) && entry.Kind == EntryKind.Value ? ApplyOutcome.Applied
            : ApplyOutcome.Same;
        return outcome == ApplyOutcome.Diverged ? theirs > mine : outcome != ApplyOutcome.Same;
    }

    /// <summary>
    /// Writes an entry and drops what it covers, and raises <paramref name="previous"/> to the newest version of that.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Store(
        scoped ref EntryPlace place,
        ReadOnlySpan<byte> key,
        scoped in EntryView entry,
        scoped ref VersionStamp previous,
        out EntryView stored)
    {
        var partition = PartitionOf(place.Slot);
        // Clients see no change when an expired key is deleted, or an absent key gets a deadline.
        var isVisible = Changes.HasListeners && (entry.Kind != EntryKind.Deleted || !HasOnlyLapsed(partition, place));
        var hasDeadlines = place.Type == KeyTypes.FieldDeadline
            || (place.Type == KeyType.Hash && !entry.IsLapsed && FieldExpirer.HasDeadlines(place.Key));
        if (hasDeadlines)
            stored = StoreWithDeadlines(partition, ref place, key, entry);
        else if (place.Type == KeyType.List && UndoLog is null && partition.Lists.TryWrite(ref place, key, entry))
            stored = entry;
        else if (!entry.IsLapsed && place.IsMember)
            StoreMember(partition, ref place, key, entry, out stored);
        else if (!entry.IsLapsed && place.IsOfPlainRecord)
            StoreString(partition, ref place, key, entry, out stored);
        else
            stored = StoreAndReview(partition, ref place, key, entry, ref previous);
        Uses.Touch(place.Key, place.Hash);
        LastKeyHasSeveralSets = place.Key->HasHead && Record.Head(place.Key)->HasSeveralSets;
        if (Changes.HasListeners)
            Changes.ReportWritten(key, stored, isVisible && !IsDeadlineOfNothing(partition, ref place));
    }

    private void StoreString(
        Partition partition, scoped ref EntryPlace place, ReadOnlySpan<byte> key, scoped in EntryView entry,
        out EntryView stored)
    {
        UndoLog?.OnWriting(partition, key, place, entry.Kind);
        if (!partition.TryOverwrite(ref place, key, entry))
            partition.Write(ref place, key, entry);
        stored = new(entry.Version, entry.Kind, entry.ExpiresAtMs, Record.Body(place.Key));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void StoreMember(
        Partition partition, scoped ref EntryPlace place, ReadOnlySpan<byte> key, scoped in EntryView entry,
        out EntryView stored)
    {
        UndoLog?.OnWriting(partition, key, place, entry.Kind);
        // The value may lie in a page that the write moves.
        var value = entry.Stored.Raw;
        var isCopied = value.Length <= CopiedValueBytes;
        if (isCopied)
            value = ShortCopy.Copy(value, _written);
        stored = new(entry.Version, entry.Kind, entry.ExpiresAtMs, new StoredValue(value, entry.Stored.Reader));
        partition.Write(ref place, key, stored, new(UndoLog));
        if (!isCopied)
            TryGet(key, out stored);
    }

    // The entry may cover members, or decide which expired values are missing.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private EntryView StoreAndReview(
        Partition partition,
        scoped ref EntryPlace place,
        ReadOnlySpan<byte> key,
        scoped EntryView entry,
        scoped ref VersionStamp previous)
    {
        if (place.Type == KeyType.None && place.Key != null)
        {
            // The value may lie in the record, which moves when it loses its head or its members.
            if (entry.Stored.Raw.Overlaps(new ReadOnlySpan<byte>(place.Key, place.Key->Size)))
                entry = new(entry.Version, entry.Kind, entry.ExpiresAtMs, entry.Value.ToArray());
            var newest = partition.DropUpTo(ref place, entry.Version, UndoLog);
            (place, previous) = (place.Own, newest > previous ? newest : previous);
        }
        UndoLog?.OnWriting(partition, key, place, entry.Kind);
        partition.Write(ref place, key, entry, new(UndoLog));
        if (place.IsMember)
        {
            place = Find(key, out _);
            if (entry.IsLapsed)
                partition.Expirer.ReviewLapsed(ref place, _nowMs);
        }
        else if (place.Key->IsLapsed || partition.MembersOf(place.Key).First.Exists)
        {
            partition.Expirer.ReviewKey(place, _nowMs);
            place = Find(key, out _);
        }
        return place.Read(_codec);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool IsDeadlineOfNothing(Partition partition, ref EntryPlace place) =>
        place.Type == KeyTypes.Expiry && !partition.MembersOf(place.Key).HasValues;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasOnlyLapsed(Partition partition, EntryPlace place) => place.Type == KeyType.None
        ? partition.MembersOf(place.Key) is { HasLapsed: true, HasValues: false }
        : place.Exists && Expirer.KindOf(place) >= EntryKind.Expired;
}
