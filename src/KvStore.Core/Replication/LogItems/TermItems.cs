namespace KvStore.Core.Replication.LogItems;

/// <summary>The last committed record that a replica knows.</summary>
public sealed record TermItem(TermRecord Record) : LogItem;

/// <summary>
/// The log has every write that the replica has voted for, unless the machine has restarted.
/// <code>item  boot:8</code>
/// </summary>
/// <param name="Boot">Identifies the machine's current start; 0 if all those writes are synced.</param>
public sealed record BootItem(ulong Boot) : LogItem;
