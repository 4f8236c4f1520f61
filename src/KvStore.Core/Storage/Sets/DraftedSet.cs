using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Keeps the set that a draft's last run has made, from the rollback until the commit, so that the leader does the work
/// once. It is only a cache.
/// </summary>
internal sealed unsafe class DraftedSet(LargeSets sets)
{
    /// <summary>Ten seconds. The draft may never be committed.</summary>
    public const int KeptTicks = 100;

    private LargeSet* _kept;
    private VersionStamp _version;
    private UInt128 _before;
    private UInt128 _after;
    private int _ticksLeft;

    /// <summary>Notes the digests of a set before and after a drafted run. That of no set is 0.</summary>
    public void Note(VersionStamp version, UInt128 before, UInt128 after)
    {
        Release();
        (_version, _before, _after, _ticksLeft) = (version, before, after, KeptTicks);
    }

    /// <summary>Takes over a dropped set if it is still as the run left it.</summary>
    public bool TryKeep(LargeSet* set)
    {
        if (_ticksLeft == 0 || _kept != null || !HasContents(set, _after))
            return false;
        _kept = set;
        sets.AddPending(set->Bytes);
        return true;
    }

    /// <summary>Returns the set that must replace a key's current one; null if the run must be applied again.</summary>
    /// <param name="version">That of a run that this replica has drafted.</param>
    /// <param name="current">Null if the key has no members.</param>
    public LargeSet* Take(VersionStamp version, LargeSet* current)
    {
        if (version != _version)
            return null;
        if (_kept != null && (current == null ? _before == 0 : HasContents(current, _before) && TrySwapIds(current)))
            return Detach();
        Release();
        return null;
    }

    public void Tick()
    {
        if (_ticksLeft > 0 && --_ticksLeft == 0)
            Release();
    }

    /// <summary>Forgets the set without touching its memory.</summary>
    public void Forget()
    {
        _kept = null;
        _ticksLeft = 0;
    }

    // Expiry does not change a digest.
    private static bool HasContents(LargeSet* set, UInt128 digest) =>
        set->Digest == digest && !set->IsRetired && set->Sums.Tally.Lapsed == 0;

    // A running walk must find each member under the same page id. A run removes no name, so equal counts suffice.
    private bool TrySwapIds(LargeSet* current)
    {
        Page* old = current->Names.First, kept = _kept->Names.First;
        for (; old != null && kept != null && old->Count == kept->Count; kept = PageTree.Neighbour(kept))
            old = PageTree.Neighbour(old);
        if (old != null || kept != null)
            return false;
        kept = _kept->Names.First;
        for (old = current->Names.First; old != null; old = PageTree.Neighbour(old), kept = PageTree.Neighbour(kept))
            sets.Pages.Swap(old, kept);
        return true;
    }

    private LargeSet* Detach()
    {
        var set = _kept;
        Forget();
        sets.AddPending(set == null ? 0 : -set->Bytes);
        return set;
    }

    private void Release()
    {
        if (Detach() is var set && set != null)
            sets.Drop(set);
    }
}
