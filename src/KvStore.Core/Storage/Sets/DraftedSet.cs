using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Keeps the last set that a draft built from one run, from its rollback until the commit, so that the leader builds a
/// large copy once. It is only a cache.
/// </summary>
internal sealed unsafe class DraftedSet(LargeSets sets)
{
    // Ten seconds. The draft may never be committed.
    private const int KeptTicks = 100;

    private LargeSet* _kept;
    private VersionStamp _version;
    private UInt128 _digest;
    private int _ticksLeft;

    public void OnBuilt(LargeSet* set, VersionStamp version)
    {
        Release();
        (_version, _digest, _ticksLeft) = (version, set->Digest, KeptTicks);
    }

    /// <summary>Takes over a dropped set if it is still as it was built. Expiry does not change a digest.</summary>
    public bool TryKeep(LargeSet* set)
    {
        if (_ticksLeft == 0 || _kept != null || set->Digest != _digest || set->IsRetired || set->Sums.Tally.Lapsed > 0)
            return false;
        _kept = set;
        sets.AddPending(set->Bytes);
        return true;
    }

    /// <summary>Gives up the set of this replica's run with a version; null if it is not kept.</summary>
    public LargeSet* Take(VersionStamp version)
    {
        var set = version == _version ? _kept : null;
        if (set != null)
            sets.AddPending(-set->Bytes);
        if (version == _version)
            Forget();
        return set;
    }

    public void Tick()
    {
        if (_ticksLeft > 0 && --_ticksLeft == 0)
            Release();
    }

    /// <summary>Forgets the set without freeing it.</summary>
    public void Forget()
    {
        _kept = null;
        _ticksLeft = 0;
    }

    private void Release()
    {
        if (Take(_version) is var set && set != null)
            sets.Drop(set);
    }
}
