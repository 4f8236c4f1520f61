namespace KvStore.Core.Replication.Entries;

/// <summary>The cause of a <see cref="Bound"/>.</summary>
public enum BoundKind
{
    /// <summary>Nothing is known to restrict the data.</summary>
    None,

    /// <summary>The setting <c>kv.limits.memory</c>.</summary>
    Limit,

    /// <summary>The memory of a machine or container.</summary>
    Memory,

    /// <summary>The size of a disk.</summary>
    Disk,
}

/// <summary>How much data a group may have, because of what, and at which node.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="Bytes">The size that the data may reach; 0 for no bound.</param>
/// <param name="Node">The name of the node that sets it.</param>
public sealed record Bound(BoundKind Kind, long Bytes, string Node)
{
    /// <summary>The share of a bound from which the data is near it. The alerts in ops/ use the same.</summary>
    private const double NearShare = 0.9;

    /// <summary>No bound.</summary>
    public static Bound None { get; } = new(BoundKind.None, 0, "");

    /// <summary>The size of the data as this bound counts it: in memory, or in a snapshot.</summary>
    public long UsedBytes { get; init; }

    /// <summary>The size of the longest value, if the room for its copies lowers this bound; otherwise 0.</summary>
    public long LongValueBytes { get; init; }

    /// <summary>True if that node is absent. Its bound holds until it is forgotten.</summary>
    public bool IsAway { get; init; }

    /// <summary>True if most of that data is tombstones that wait for a replica.</summary>
    internal bool IsFilledByTombstones { get; init; }

    /// <summary>True if writes at this bound evict keys; false if they are refused.</summary>
    public bool Evicts { get; init; }

    /// <summary>The kind as INFO and the metrics name it.</summary>
    public string Name => Kind.ToString().ToLowerInvariant();

    /// <summary>The part of it that the data uses.</summary>
    public double Share => Bytes == 0 ? 0 : (double)UsedBytes / Bytes;

    /// <summary>True for the configured limit of a cache, which is meant to be reached.</summary>
    public bool IsCacheLimit => Kind == BoundKind.Limit && Evicts;

    /// <summary>True if the data has reached nine tenths of it.</summary>
    public bool IsNear => Share > NearShare;

    /// <summary>True if writes that add data get <c>OOM</c>.</summary>
    public bool IsFull => Share > 1 && !Evicts;

    /// <summary>The bound as a noun phrase.</summary>
    public string Text => Kind switch
    {
        BoundKind.None => "no bound",
        BoundKind.Limit => $"the {Bytes >> 20} MiB of kv.limits.memory on {Node}",
        _ => $"the {Bytes >> 20} MiB that the {Name} of {Node} has room for{CopiesText}",
    };

    /// <summary>The use of the bound as a clause.</summary>
    public string UseText => $"the data uses {(int)(100 * Share)} % of {Text}";

    /// <summary>The ways to get more room.</summary>
    public string Remedy => Kind switch
    {
        BoundKind.None => "",
        _ when IsFilledByTombstones =>
            "most of it is tombstones for a node that kv replicas shows as away, so start that node, or run kv forget",
        _ when IsAway => $"{Node} is away, so delete keys, start it with more {Name}, or run kv forget {Node}",
        BoundKind.Limit => "raise it with CONFIG SET maxmemory, or delete keys",
        BoundKind.Memory => "delete keys, or restart that node with more memory",
        _ => "delete keys, or enlarge the disk",
    };

    /// <summary>The error for a write that it refuses.</summary>
    internal string Error => $"OOM the data has reached {Text}; {Remedy}";

    private string CopiesText => LongValueBytes > 0 ? $" beside copies of a value of {LongValueBytes >> 20} MiB" : "";

    /// <summary>The lower of two bounds of one kind. A size of 0 is no bound.</summary>
    internal Bound Min(Bound other) => other.Bytes > 0 && (Bytes == 0 || other.Bytes < Bytes) ? other : this;
}
