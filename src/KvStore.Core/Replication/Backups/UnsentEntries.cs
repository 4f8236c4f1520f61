using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Backups;

/// <summary>A live entry that a backup has copied out of the keyspace.</summary>
internal sealed record CopiedEntry(byte[] Name, VersionStamp Version, long ExpiresAtMs, byte[] Value);

/// <summary>
/// Keeps the entries that a backup has read and that did not fit in its page, until it asks for the next. They are not
/// tied to a connection, because a cursor is not.
/// </summary>
internal sealed class UnsentEntries(ReplicaContext context)
{
    /// <summary>Each backup may hold a copy of the longest string. A further one displaces the idlest.</summary>
    private const int MaxBackups = 4;

    /// <summary>A backup that asks for no page in this time has been abandoned.</summary>
    private const long KeptMs = 5 * 60_000;

    private readonly List<(uint Ticket, long SinceMs, Queue<CopiedEntry> Entries)> _kept = [];

    public void Keep(uint ticket, Queue<CopiedEntry> entries)
    {
        if (_kept.Count == MaxBackups)
            _kept.RemoveAt(0);
        _kept.Add((ticket, context.ElapsedMs, entries));
    }

    /// <summary>Removes and returns the entries of a ticket; null if they are gone.</summary>
    public Queue<CopiedEntry>? Take(uint ticket)
    {
        var found = _kept.Find(kept => kept.Ticket == ticket);
        _kept.Remove(found);
        return found.Entries;
    }

    public void DropAbandoned()
    {
        if (_kept.Count > 0 && context.ElapsedMs - _kept[0].SinceMs >= KeptMs)
            _kept.RemoveAt(0);
    }
}
