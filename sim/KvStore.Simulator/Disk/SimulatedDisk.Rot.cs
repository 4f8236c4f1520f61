using KvStore.Core.Log;

namespace KvStore.Simulator.Disk;

/// <content>Damage of the medium, which no crash explains.</content>
internal sealed partial class SimulatedDisk
{
    /// <summary>One bit of so many is flipped in the zeros behind the data, where there are any.</summary>
    private const int ReservedOneIn = 16;

    /// <summary>
    /// The bits that were flipped in files that are still there; that of a byte that was written again since is among
    /// them.
    /// </summary>
    public IEnumerable<DiskRot> Damage => _folder.Names.SelectMany(name => _folder.Find(name)!.Rots);

    /// <summary>The files as the last repair found them. They take no space, and no fault reaches them.</summary>
    public SimulatedFolder Kept { get; private set; } = new();

    /// <summary>Flips a bit in the newest snapshot, or in the last synced record of the log; false for none.</summary>
    public bool RotNewest(bool inSnapshot)
    {
        foreach (var (name, content) in _folder.Synced.Reverse())
        {
            if (!(inSnapshot ? LogFormat.TrySnapshot(name, out _) : LogFormat.TrySegment(name, out _))
                || (inSnapshot ? content.DrawSynced(_random, inReserve: false) : content.LastSynced)
                    is not (>= LogHeader.Size and var offset))
                continue;
            content.Flip(new DiskRot(name, offset, _random.Next(8), RotPlace.Data));
            Counters.RottenBits++;
            return true;
        }
        return false;
    }

    /// <summary>Cuts a file within its data, to less than <paramref name="belowBytes"/>.</summary>
    public void Truncate(string name, long belowBytes, Random random)
    {
        if (_folder.Find(name) is not { } content || content.DrawSynced(random, inReserve: false) is not { } offset)
            return;
        content.Cut(offset % belowBytes);
        content.Sync();
        Counters.Restores++;
    }

    /// <summary>Deletes files for good. The identity stays.</summary>
    public void Delete(Func<string, bool> isDeleted)
    {
        foreach (var name in _folder.Names.Where(isDeleted))
            _folder.Remove(name);
        _folder.Sync();
        Counters.Restores++;
    }

    /// <summary>
    /// Flips a random bit of a random file, at a place that was synced and not written since. A process that reads it
    /// from here on sees it.
    /// </summary>
    /// <returns>Where; null when nothing is synced, or chance found no such place.</returns>
    public DiskRot? Rot()
    {
        var files = _folder.Synced.ToArray();
        if (files.Length == 0)
            return null;
        var inReserve = _random.Next(ReservedOneIn) == 0;
        var first = _random.Next(files.Length);
        for (var i = 0; i < files.Length; i++)
        {
            var (name, content) = files[(first + i) % files.Length];
            if (content.DrawSynced(_random, inReserve) is not { } offset)
                continue;
            var place = inReserve ? RotPlace.Reserved : offset < LogHeader.Size ? RotPlace.Header : RotPlace.Data;
            var rot = new DiskRot(name, offset, _random.Next(8), place);
            content.Flip(rot);
            Counters.RottenBits++;
            return rot;
        }
        return null;
    }

    private void KeepDamaged()
    {
        if (_folder.Find(KeepDamagedFiles.Marker) is not null)
            return;
        var allocatedBytes = GC.GetAllocatedBytesForCurrentThread();
        Kept = _folder.Clone([]);
        Counters.AllocatedBytes += GC.GetAllocatedBytesForCurrentThread() - allocatedBytes;
        _folder.Link(KeepDamagedFiles.Marker, new FileContent());
    }
}
