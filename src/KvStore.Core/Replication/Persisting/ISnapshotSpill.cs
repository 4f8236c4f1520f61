namespace KvStore.Core.Replication.Persisting;

/// <summary>Writes entries during a snapshot's step, so that its chunk stays short.</summary>
public interface ISnapshotSpill
{
    /// <summary>Writes the entries that the chunk has so far.</summary>
    void Append(EntriesItem entries);

    /// <summary>Writes an entry without a copy of its value, which is valid only during the call.</summary>
    void AppendLong(in EntryRecord record);
}
