using KvStore.Commands.Views.Health;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Entries;
using KvStore.Node.Observation;

namespace KvStore.Node.Reporting;

/// <summary>Logs when the data nears, reaches and leaves its capacity, and a limit that does not fit.</summary>
internal sealed class CapacityLog(ILoggingAdapter log, Replica replica)
{
    /// <summary>A database whose clients delete a little between their refused writes is still full.</summary>
    private const long FullForMs = 60_000;

    /// <summary>Data that was near a bound has room again below this share of it.</summary>
    private const double RoomShare = 0.85;

    private Level _level;
    private long _refusals;
    private long _fullUntilMs;
    private long _limitBytes = -1;
    private long _limitBesideDiskBytes = -1;

    private enum Level
    {
        Room,
        Near,
        Full,
    }

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        var limitBytes = replica.Status.MemoryLimit.Bytes;
        CompareWithMemory(limitBytes);
        if (!replica.Ready)
            return;
        CompareWithDisk(limitBytes);
        ObserveUse(replica.Capacity.Tightest);
    }

    private void CompareWithMemory(long limitBytes)
    {
        if (limitBytes == _limitBytes)
            return;
        _limitBytes = limitBytes;
        Warn(MachineMemory.Check(limitBytes, MachineMemory.Bytes));
        Warn(ColdConcerns.OfLimit(replica.Cold.LimitBytes, limitBytes, MachineMemory.Bytes));
    }

    // A peer with a smaller disk may join at any time.
    private void CompareWithDisk(long limitBytes)
    {
        if (limitBytes == _limitBesideDiskBytes
            || CapacityConcerns.OfLimit(limitBytes, replica.Capacity.OfDisk) is not { } unreached)
            return;
        _limitBesideDiskBytes = limitBytes;
        Warn(unreached);
    }

    private void ObserveUse(Bound bound)
    {
        var refusals = replica.Status.Counters.RefusedAsFull;
        if (bound.IsFull || refusals > _refusals)
            (_refusals, _fullUntilMs) = (refusals, replica.ElapsedMs + FullForMs);
        var (before, level) = (_level, LevelOf(bound));
        _level = level;
        if (level == before)
            return;
        if (level == Level.Full)
            log.Error("writes that add data get OOM: {0}; {1}", bound.UseText, bound.Remedy);
        else if (level > before)
            Warn(CapacityConcerns.OfUse(bound));
        else
            log.Info("there is room for writes again: {0}", bound.UseText);
    }

    private Level LevelOf(Bound bound)
    {
        if (replica.ElapsedMs < _fullUntilMs)
            return Level.Full;
        var isNear = _level == Level.Room ? bound.IsNear : bound.Share > RoomShare;
        return isNear && !bound.IsCacheLimit ? Level.Near : Level.Room;
    }

    private void Warn(Concern? concern)
    {
        if (concern is not null)
            log.Warning("{0}", concern.Text);
    }
}
