
namespace KvStore.Core.Replication.Consistency;

/// <summary>How many of the voters stand behind an answer.</summary>
public enum ConsistencyLevel : byte
{
    /// <summary>The node that answers, as durable as its log is told to be.</summary>
    One,

    /// <summary>The elected leader, as durable as its log is told to be. Each side of a partition has one.</summary>
    Leader,

    /// <summary>A majority of the voters, on their disks.</summary>
    Quorum,

    /// <summary>Every voter, on its disk.</summary>
    All,

    /// <summary>The same as <see cref="Quorum"/>.</summary>
    Linearizable,
}
