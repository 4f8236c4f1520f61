using KvStore.Core.Log;

namespace KvStore.Simulator.Disk;

/// <content>Damage of whole sectors, in every kind of file.</content>
internal sealed partial class SimulatedDisk
{
    private const int LongestRun = 8;

    /// <summary>Draws a fault; null if chance has found no data.</summary>
    /// <param name="random">Draws its kind and place.</param>
    /// <param name="earlier">A <see cref="Clone"/> from some seconds ago, for stale sectors.</param>
    /// <param name="inSnapshot">Whether to leave the other files alone.</param>
    public SectorFault? DrawSectorFault(Random random, SimulatedDisk earlier, bool inSnapshot)
    {
        var isKept = _folder.Find(KeepDamagedFiles.Marker) is not null && random.Next(2) == 0;
        var folder = isKept ? Kept : _folder;
        var names = folder.Names.Where(name => folder.Find(name)!.DataEnd > 0).ToList();
        var targets = names.FindAll(name => !inSnapshot || LogFormat.TrySnapshot(name, out _));
        if (targets.Count == 0)
            return null;
        // Half of the faults hit the end of the log, where a loss looks like a torn write.
        var last = targets.FindLast(n => LogFormat.TrySegment(n, out _) && folder.Find(n)!.DataEnd > LogHeader.Size);
        var isAtEnd = last is not null && random.Next(2) == 0;
        var name = isAtEnd ? last! : targets[random.Next(targets.Count)];
        var kind = (SectorFaultKind)random.Next(Enum.GetValues<SectorFaultKind>().Length);
        var count = kind == SectorFaultKind.Zeroed && random.Next(2) == 0 ? random.Next(1, LongestRun + 1) : 1;
        var sectors = SectorsOf(folder.Find(name)!);
        var first = isAtEnd ? Math.Max(sectors - count, 0) : random.NextInt64(sectors);
        var bytes = new byte[kind == SectorFaultKind.LostEnd ? 0 : count * Faults.SectorBytes];
        if (kind == SectorFaultKind.Misdirected && folder.Find(names[random.Next(names.Count)]) is { } source)
            source.Read(random.NextInt64(SectorsOf(source)) * Faults.SectorBytes, bytes);
        else if (kind == SectorFaultKind.Stale)
            earlier.Find(name)?.Read(first * Faults.SectorBytes, bytes);
        return new(kind, name, first * Faults.SectorBytes, bytes) { IsKept = isKept };
    }

    public void Apply(SectorFault fault)
    {
        // Clones share the kept files.
        if (fault.IsKept)
            Kept = Kept.Clone([]);
        var content = (fault.IsKept ? Kept : _folder).Find(fault.File)!;
        if (fault.Kind == SectorFaultKind.LostEnd)
            content.Cut(fault.Offset);
        else
            content.Write(fault.Offset, fault.Bytes.AsSpan(0, Fitting(fault, content)));
        content.Sync();
        Counters.RottenBits++;
    }

    private static int Fitting(SectorFault fault, FileContent content) =>
        (int)Math.Min(fault.Bytes.Length, content.Length - fault.Offset);

    private long SectorsOf(FileContent content) => ((content.DataEnd - 1) / Faults.SectorBytes) + 1;
}
