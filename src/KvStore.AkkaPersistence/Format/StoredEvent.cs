namespace KvStore.AkkaPersistence;

/// <summary>An event as it was read. Its offset is its position in the tag or persistence id that was read.</summary>
internal sealed record StoredEvent(long Offset, string Id, long SequenceNr, byte[] Record);
