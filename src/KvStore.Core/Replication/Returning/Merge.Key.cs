using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

// The decisions that concern a whole key: whether it is restored, and whether it takes a held renewal. They are made
// at the key's first value, before the merge writes any of its values.
internal sealed partial class Merge
{
    /// <summary>The storage key that is being merged; null until its first value.</summary>
    private byte[]? _key;

    /// <summary>True if the loaded keyspace lacked the key, or if peers may have collected it as expired.</summary>
    private bool _wasAbsent;

    /// <summary>The fate of the key's values that the majority has received and no longer has.</summary>
    private Restoration _restoration;

    /// <summary>True once the key has been reported as restored.</summary>
    private bool _isReported;

    /// <summary>The deadline that the key has kept instead of taking a held renewal; otherwise null.</summary>
    private long? _keptMs;

    private void EnterKey(HeldKey key, in HeldWrite write)
    {
        (_key, _keptMs, _isReported) = (key.Name, null, false);
        var isString = contents.Live.TryGet(_key, out var entry, out var type);
        var currentMs = isString ? entry.ExpiresAtMs : Keyspace.ExpiryOfCollection(_key);
        _wasAbsent = type == KeyType.None || contents.Expiry.Planner.MayBeCollected(_key, currentMs);
        if (_wasAbsent)
        {
            // The values that are written again carry the held deadline, so no renewal is needed yet.
            _restoration = JudgeAbsentKey(key, write.Key);
            return;
        }
        _restoration = JudgePresentKey(key, write.Key);
        if (CarriesOwnDeadline(write))
            return;
        if (write.Key.Ms != currentMs && IsKeyRenewed(write))
            Renew(_key, write.Key, currentMs, isString);
    }

    private Restoration JudgeAbsentKey(HeldKey key, Deadline held) => key.AllWrites.Any(NeedsWholeKey)
        ? Restoration.Restored
        : _known.Judge(StorageKey.Parse(_key).Expiry, held, context.NowMs);

    private Restoration JudgePresentKey(HeldKey key, Deadline held)
    {
        if (!key.IsSplit)
            return Restoration.StaysAbsent;
        // The key may be here only because an interrupted merge has restored its first pieces.
        var ifAbsent = JudgeAbsentKey(key, held);
        return ifAbsent == Restoration.Restored ? Restoration.SetAside : ifAbsent;
    }

    private bool NeedsWholeKey(HeldWrite write)
    {
        if (write.Kind != EntryKind.Value)
            return false;
        // A changed chunk is a write of its whole string.
        if (_known.IsNew(write))
            return StorageKey.Parse(write.Name.Span).Collection == KeyType.Chunks;
        return HasExpiredHere(write);
    }

    // An entry that is still here after its deadline shows that the key has expired, and was not deleted.
    private bool HasExpiredHere(in HeldWrite write)
    {
        var name = write.Name.Span;
        if (!Keyspace.TryGet(name, out var here) || here.Kind == EntryKind.Deleted)
            return false;
        return here.Version <= write.Version && Deadline.HasPassed(contents.Live.DeadlineOf(name), context.NowMs);
    }

    // A new string that replaces the key needs no renewal, unless it was renewed after it was written.
    private bool CarriesOwnDeadline(in HeldWrite write)
    {
        if (!IsUnseenString(write))
            return false;
        return write.Key.Version == write.Version || !_precedence.HasLaterWrite(_key, write.Version);
    }

    // The majority has seen and removed the value. It comes back only if it may have expired in spite of a renewal.
    private void RestoreOrSetAside(in HeldWrite write)
    {
        var name = write.Name.Span;
        var ofField = _known.Judge(StorageKey.Parse(name).As(KeyTypes.FieldDeadline), write.Field, context.NowMs);
        var fate = ofField > _restoration ? ofField : _restoration;
        if (fate == Restoration.Restored || Keyspace.HasLapsed(name))
            Restore(write);
        else if (fate == Restoration.SetAside)
            Undecided.Add(write);
    }

    private void Restore(in HeldWrite write)
    {
        WriteValue(write, reportsRestored: !_isReported);
        // A whole key is reported once, but each field that was renewed by itself gets its own report.
        if (_restoration == Restoration.Restored || !IsFieldRenewed(write))
            _isReported = true;
    }

    // A collection that the majority has emptied leaves its deadline behind, which would apply to the merged members.
    private void ReplaceLeftoverDeadline(ExpiryRule leftover, Deadline held)
    {
        var isPending = leftover is { IsOfCollection: true, DeadlineMs: not 0 } && !leftover.HasPassed(context.NowMs);
        if (isPending && leftover.DeadlineMs != held.Ms)
            Renew(_key!, held, leftover.DeadlineMs, isString: false);
    }

    private void Renew(byte[] key, Deadline deadline, long currentMs, bool isString)
    {
        var (rule, _, oldestClock) = Keyspace.ExpiryStateOf(key);
        if (deadline.HasPassed(context.NowMs))
            return;
        // The renewal loses to a later renewal, and to a later SET or DEL of the key.
        if (_precedence.IsLater(rule.Version, deadline.Version) || _precedence.HasLaterEntry(key, deadline.Version))
            return;
        // A collection whose members are all newer may have replaced the renewed one, so its life is never shortened.
        var mayBeReplacement = !isString && oldestClock > deadline.Version.Clock;
        if (mayBeReplacement && !deadline.Outlasts(currentMs))
            _keptMs = currentMs;
        else
            WriteRenewal(key, deadline, isString);
    }

    private void WriteRenewal(byte[] key, Deadline deadline, bool isString)
    {
        var renewal = isString
            ? new(VersionStamp.None, deadline.Ms, 0, 0)
            : contents.Expiry.Planner.Renewal(key, deadline.Ms, isRewritten: false);
        var value = renewal.Write(stackalloc byte[ExpiryRule.MaxValueBytes]);
        var name = StorageKey.Parse(key).Expiry.ToArray();
        Write(name, new(Stamp(deadline.Version), EntryKind.Value, deadline.Ms, value));
    }
}
