using KvStore.Core.Log;

namespace KvStore.Core.Storage.Cold;

/// <content>Notes the values whose read has failed or is overdue, so that the peers are asked for them.</content>
internal sealed partial class ColdReader
{
    /// <summary>Further damage is found again by its readers, once some is repaired.</summary>
    private const int MaxDamaged = 4_096;

    /// <summary>Finding the name of a field takes a walk through its hash.</summary>
    private const int MaxOverduePerTick = MaxReadsInFlight;

    // The running time at the last tick, and when the disk last took or completed a read.
    private long _runningMs;
    private long _progressAtMs;

    /// <summary>By position.</summary>
    public Dictionary<ulong, DamagedValue> Damaged { get; } = [];

    /// <summary>The file of the last failed read, and what is wrong with it. Its owner resets this.</summary>
    public (string File, string Damage)? Finding { get; set; }

    /// <summary>Ends the wait for a value that is readable again, or no longer at this position.</summary>
    public void ForgetDamage(ulong position)
    {
        if (Damaged.Remove(position, out var damage))
            damage.End();
    }

    /// <summary>Turns the waits for reads that take too long into waits for their values, from any source.</summary>
    /// <param name="runningMs">The time without the replica's own pauses, which are not the disk's fault.</param>
    /// <param name="timeoutMs">What is too long.</param>
    public void FindOverdue(long runningMs, long timeoutMs)
    {
        (_runningMs, Counters.OverdueMs) = (runningMs, 0);
        if (_pending.Count == 0)
            return;
        // A long queue is load and no fault, as long as it moves.
        var overdue = _pending.Values.Where(read => AgeMs(read) >= timeoutMs).ToList();
        Counters.OverdueMs = overdue.Count == 0 ? 0 : overdue.Max(AgeMs);
        foreach (var read in overdue.Where(static read => !read.IsOver).Take(MaxOverduePerTick))
            NoteOverdue(read, timeoutMs);

        long AgeMs(ValueRead read) => runningMs - (read.SubmittedAtMs ?? _progressAtMs);
    }

    // A snapshot was opened before it had its name.
    private static string NameOf(IDiskFile file) =>
        file.Name.Replace(LogFormat.Unfinished, "", StringComparison.Ordinal);

    private static string PlaceOf(ValueRead read, IDiskFile file) =>
        $"{NameOf(file)}, offset {ValueFiles.OffsetOf(read.Position)}";

    private void NoteOverdue(ValueRead read, long timeoutMs)
    {
        if (Damaged.Count == MaxDamaged)
            return;
        if (!Damaged.ContainsKey(read.Position) && Files!.FileAt(read.Position) is { } file
            && keyspace.ColdEntries.NameOf(read.Value, read.Position) is { } name)
        {
            var cause = $"{PlaceOf(read, file)}: the disk has not answered for {timeoutMs} ms";
            Damaged.Add(read.Position, new(name, cause) { IsOverdue = true });
            Counters.SlowReads++;
        }
        read.End();
    }

    private DamagedValue NoteFailure(ValueRead read, IDiskFile file, string cause)
    {
        var damage = $"{PlaceOf(read, file)}: {cause}";
        // The retries of a known failure are no news.
        if (Damaged.GetValueOrDefault(read.Position) is null or { IsOverdue: true })
            Finding = (NameOf(file), damage);
        return NoteFailure(read, damage);
    }

    private DamagedValue NoteFailure(ValueRead read, string cause)
    {
        if (Damaged.GetValueOrDefault(read.Position) is { IsOverdue: false } known)
            return known;
        ForgetDamage(read.Position);
        // Without a name, it was overwritten or copied elsewhere during the read.
        var name = keyspace.ColdEntries.NameOf(read.Value, read.Position);
        var damage = new DamagedValue(name ?? [], cause);
        if (name is not null)
            (Counters.FailedReads, Counters.LastFailure) = (Counters.FailedReads + 1, damage.Error);
        if (name is not null && Damaged.Count < MaxDamaged)
            Damaged.Add(read.Position, damage);
        else if (name is null || Damaged.Values.All(static other => other.IsGivenUp))
            damage.GiveUp();
        return damage;
    }
}
