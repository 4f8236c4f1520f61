namespace KvStore.Commands.Sessions;

/// <summary>The commands at level one that a follower answers without asking its leader.</summary>
public enum LocalCommands : byte
{
    /// <summary>None while it has a leader, so a healthy cluster gives the results of one Redis.</summary>
    Off,

    /// <summary>Reads, which may then be stale.</summary>
    Reads,

    /// <summary>Reads and plain writes. Each node applies a write and then sends it on; the last one wins.</summary>
    All,
}
