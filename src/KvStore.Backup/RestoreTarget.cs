using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.Core.Backup;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Backup;

/// <summary>The limits of a group, and the memory that its share of a backup needs.</summary>
/// <param name="Node">The answer of one of its nodes to <c>KVDATA IMPORT CHECK</c>.</param>
/// <param name="Ranges">The ranges that it owns.</param>
/// <param name="Group">Its name; null if it is the only group.</param>
public sealed record RestoreTarget(Reply Node, RangeSet Ranges, string? Group)
{
    private readonly MemoryEstimate _memory = new();

    private readonly RequestLimits _limits = RequestLimits.Default with
    {
        MaxKeyBytes = (int)NumberOf(Node, "key-limit"),
        MaxValueBytes = (int)NumberOf(Node, "value-limit"),
        MaxRequestBytes = (int)NumberOf(Node, "request-limit"),
    };

    private readonly long _valuesInMemoryBytes = NumberOf(Node, "values-in-memory");

    // A node checks its memory before a write, so the last entry may exceed the limit.
    private long _bytesBeforeLast;

    /// <summary>Whether the group evicts keys at its memory limit, instead of refusing writes.</summary>
    public bool Evicts => NumberOf(Node, "evicts") != 0;

    /// <summary>Says that the entries do not fit in memory; null if they do.</summary>
    public string? Excess => NumberOf(Node, "memory-limit") is > 0 and var limit && _bytesBeforeLast > limit
        ? $"the backup needs {NeededBytes} bytes of memory{(Group is null ? "" : $" in group {Group}")}, "
            + $"and kv.limits.memory or the ceiling is {limit}"
        : null;

    private long NeededBytes => _memory.BytesWith(_valuesInMemoryBytes);

    /// <summary>The error with which the node would refuse an entry for its size, or null.</summary>
    public string? RefusalOf(ReadOnlySpan<byte> name, int valueLength) =>
        ImportedEntry.RefusalOf(name, valueLength, _limits);

    /// <summary>Counts an entry. Returns the error with which the node would refuse it, or null.</summary>
    public string? Add(ReadOnlySpan<byte> name, int valueLength, bool hasExpiry)
    {
        if (RefusalOf(name, valueLength) is { } refusal)
            return refusal;
        _bytesBeforeLast = NeededBytes;
        _memory.Add(name, valueLength, hasExpiry);
        return null;
    }

    private static long NumberOf(Reply map, string name) => map.Find(name)?.Integer ?? throw new InvalidReplyException(
        $"the node's answer has no field '{name}': is it a KvStore node of this version?");
}
