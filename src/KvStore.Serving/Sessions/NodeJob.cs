namespace KvStore.Serving.Sessions;

/// <summary>The work for which a node connects to itself. Such a connection needs no login.</summary>
public enum NodeJob
{
    /// <summary>A client's connection.</summary>
    None,

    /// <summary>A scheduled backup.</summary>
    Backup,

    /// <summary>An import or export of Redis's files.</summary>
    Transfer,
}
