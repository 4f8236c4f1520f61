using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Writes;

// The account refuses where a Credit would wait, because no other client can free the memory of the running request. It
// charges for copies, and not for reads, so a command that walks a cold key holds only the values that were read last.
// * A collection or string that is written whole is charged before it is read if its size is known, and as its
//   MemberBatch grows.
// * Gathered members (CopiedMembers), JSON text and a reply are charged as they grow.
// * A transaction, script or draft is charged before each write, for its mutations and for the growth of the keyspace
//   since it began.
// * A read in slices keeps its memory across turns, and so asks the MemoryBudget, which counts the other connections.
//
// A charge precedes its command's first write. So a refused command has changed nothing, and a transaction exceeds the
// account by at most its last command. A read that still fails to allocate gets an error. A write that fails to
// allocate ends the node, because it may be half done.

/// <summary>A request would need more memory than a node has for it. Its command has changed nothing.</summary>
/// <param name="message">The error for the client.</param>
public sealed class RequestTooLargeException(string message) : Exception(message);

/// <summary>
/// The memory of the running request. Whatever copies data, to build a result or a write, is charged here before it
/// begins or as it grows. The open transaction or draft is charged with it: its mutations, and all that it has added to
/// the keyspace, such as before-images and the cold documents that it has patched.
/// </summary>
/// <remarks>
/// A charge is a comparison, so nothing is given back: name the total of the command so far. Charge before the
/// command's first write. Replicated writes are always applied, so a write must also fit the group's smallest node.
/// </remarks>
public sealed class MemoryAccount
{
    /// <summary>The runtime, its code and its heap under load, without pages that the system can drop.</summary>
    public const long RuntimeBytes = 112 << 20;

    /// <summary>Less is never refused, so that ordinary commands skip the arithmetic.</summary>
    private const long FreeBytes = 1 << 20;

    /// <summary>The data's ceiling leaves this part of the memory to clients, so a request always has it.</summary>
    private const int LeastRoomPart = 8;

    /// <summary>In its builder, the keyspace, a message that grows by doubling, and the log's buffer.</summary>
    private const int CopiesOfWrite = 5;

    /// <summary>Without a log or a peer there is no message.</summary>
    private const int CopiesOfLocalWrite = 2;

    /// <summary>In the request, the keyspace, a message that does not grow, and the log's buffer.</summary>
    private const int CopiesOfArguments = 4;

    /// <summary>Its frame, a copy to repeat, its segments, and at the other end its frame and its arguments.</summary>
    private const int CopiesOfForwarded = 5;

    /// <summary>In its page, and in a reply that doubles. A reader inside the node then reuses that memory.</summary>
    private const int CopiesOfExported = 5;

    /// <summary>The cold values that were read last, and as many that wait to be reused.</summary>
    private const long ColdReadBytes = 2L * RecentValues.MaxBytes;

    /// <summary>A memory limit bounds a write too, but leaves room for two values of the default length.</summary>
    private const long LeastLimitBytes = 2L * WriteLimits.DefaultValueBytes;

    private readonly ReplicaContext _context;
    private readonly Keyspace _keyspace;
    private readonly DiskCeiling _disk;
    private readonly DerivedMemory _derived;
    private readonly MutationStream _stream;
    private readonly WriteScope _scope;

    private (long Bytes, string Node) _lowestPeer = (long.MaxValue, "");
    private bool _isPrepaid;

    internal MemoryAccount(ReplicaContext context, Contents contents, MutationStream stream, WriteScope scope)
    {
        (_context, _stream, _scope) = (context, stream, scope);
        (_keyspace, _disk, _derived) = (contents.Keyspace, contents.Capacity.Disk, contents.Capacity.Derived);
    }

    /// <summary>The memory for the running command; <see cref="long.MaxValue"/> if unknown.</summary>
    public long RoomBytes => Math.Max(0, RoomBesideData - TransactionBytes);

    /// <summary>The memory for a request at the last tick, which is cheaper to read.</summary>
    public long RecentRoomBytes { get; private set; } = long.MaxValue;

    /// <summary>The longest request or transaction that the node has the memory to receive. Any thread.</summary>
    public long LongestRequestBytes =>
        Math.Max(_context.Settings.LongestMessageBytes, RecentRoomBytes / CopiesOfArguments);

    /// <summary>The longest write that every peer has memory for.</summary>
    public long PeerWriteBytes => _lowestPeer.Bytes;

    private int Copies => _stream.HasReaders ? CopiesOfWrite : CopiesOfLocalWrite;

    // Beside the keyspace. The commands that grow it leave about half as much garbage on the heap.
    private long TransactionBytes => (_scope.HeldBytes * (Copies - 1)) + (_scope.GrownBytes / 2);

    private long RoomBesideData
    {
        get
        {
            var settings = _context.Settings;
            if (settings.MachineMemoryBytes == 0)
                return long.MaxValue;
            // The capacity is greater if only the heap has a limit, which does not restrict the data.
            var usableBytes = Math.Max(settings.MachineMemoryBytes - RuntimeBytes, settings.CapacityBytes);
            usableBytes -= _keyspace.Cold.HasColdValues ? ColdReadBytes : 0;
            usableBytes -= _stream.HasPeers ? settings.BacklogBytes : 0;
            usableBytes -= _derived.CacheBytes;
            var leastBytes = (settings.MachineMemoryBytes / LeastRoomPart) - _scope.GrownBytes;
            // The holes that a large request has left in the arena are of no use to the heap.
            var dataBytes = Math.Max(_keyspace.MemoryBytes, _keyspace.Memory.Reserved);
            return Math.Clamp(usableBytes - dataBytes, leastBytes, settings.MachineMemoryBytes);
        }
    }

    /// <summary>Charges for the bytes that a command holds beside the keyspace and its reply.</summary>
    /// <exception cref="RequestTooLargeException">They do not fit.</exception>
    public void Charge(long bytes)
    {
        if (bytes > FreeBytes && !_isPrepaid && bytes > RoomBytes)
            throw new RequestTooLargeException(Refusal($"needs more than the {RoomBytes} bytes of free memory"));
    }

    /// <summary>Charges for one value of a backup, which has no parts, before it is copied.</summary>
    /// <exception cref="RequestTooLargeException">It does not fit.</exception>
    public void ChargeExport(long valueBytes) => Charge(CopiesOfExported * valueBytes);

    /// <summary>Charges for the bytes that a command is about to write, and for its open transaction.</summary>
    /// <exception cref="RequestTooLargeException">They do not fit.</exception>
    public void ChargeWrite(long bytes)
    {
        if (bytes + _scope.HeldBytes + _scope.GrownBytes <= FreeBytes)
            return;
        if ((RefusalOfWrite(bytes) ?? RefusalByDisk(bytes)) is { } refusal)
            throw new RequestTooLargeException(refusal);
    }

    /// <summary>Reuses the buffers of the cold values that earlier commands of this turn have read.</summary>
    public void ReleaseReads() => _keyspace.Cold.BeginTurn();

    /// <summary>Why so many bytes of arguments cannot be written; null if they can.</summary>
    public string? RefusalOfArguments(long bytes)
    {
        var isLong = bytes > _context.Settings.LongestMessageBytes;
        return (isLong ? RefusalOfWrite(bytes * CopiesOfArguments / CopiesOfWrite) : null) ?? RefusalByDisk(bytes);
    }

    /// <summary>Why a request of so many bytes cannot be sent to another node, or to a round; null if it can.</summary>
    public string? RefusalOfForwarding(long bytes) =>
        bytes > _context.Settings.LongestMessageBytes && bytes * CopiesOfForwarded > RoomBytes
            ? Refusal("is longer than this node has memory to forward")
            : null;

    /// <summary>Refuses nothing until the result is disposed, for writes whose total was checked before.</summary>
    public Prepayment Prepay()
    {
        var prepayment = new Prepayment(this, _isPrepaid);
        _isPrepaid = true;
        return prepayment;
    }

    /// <summary>Exchanges the longest write with the group.</summary>
    internal void Tick(HealthTracker health)
    {
        var settings = _context.Settings;
        RecentRoomBytes = RoomBesideData;
        health.WriteBytes = settings.MachineMemoryBytes > 0
            ? Math.Max(RecentRoomBytes / CopiesOfWrite, settings.LongestMessageBytes)
            : 0;
        _lowestPeer = (long.MaxValue, "");
        // A peer that is silent, perhaps busy with a large write, gets the next one too.
        foreach (var peer in health.All)
        {
            if (peer is { IsInGroup: true, LastVerdict.WriteBytes: > 0 and var bytes } && bytes < _lowestPeer.Bytes)
                _lowestPeer = (bytes, peer.Name);
        }
    }

    private static string Refusal(string cause) =>
        $"OOM the request {cause}; not applied. Use fewer or smaller keys at once";

    // A write that is applied and then finds no space in the log could be neither acknowledged nor refused.
    private string? RefusalByDisk(long bytes)
    {
        var writtenBytes = bytes + _scope.HeldBytes;
        return !_isPrepaid && writtenBytes > FreeBytes && writtenBytes > _disk.Own.WriteBytes
            ? Refusal($"writes more than the {_disk.Own.WriteBytes} bytes that this node's disk has room for")
            : null;
    }

    private string? RefusalOfWrite(long bytes)
    {
        var (settings, writtenBytes) = (_context.Settings, bytes + _scope.HeldBytes);
        // Every node must take one ordinary message, as the largest transaction of small values is.
        if (_isPrepaid || writtenBytes + _scope.GrownBytes <= settings.LongestMessageBytes)
            return null;
        // It would be logged in pieces, and a crash could keep only some. A round checks its own entry.
        if (writtenBytes > _context.LongestAtomicBytes && _stream.HasReaders && !_scope.IsDrafting)
            return Refusal($"writes more than {_context.LongestAtomicBytes} bytes at once (see kv.limits.value)");
        if (bytes * Copies >= RoomBytes)
            return Refusal("writes more than this node has memory for");
        if (writtenBytes > _lowestPeer.Bytes)
            return Refusal($"writes more than node {_lowestPeer.Node} has memory for");
        var limitBytes = Math.Max(settings.MemoryLimitBytes, LeastLimitBytes);
        return settings.MemoryLimitBytes > 0 && Math.Max(writtenBytes, _scope.GrownBytes) > limitBytes
            ? Refusal($"writes more than the {limitBytes} bytes that kv.limits.memory allows at once")
            : null;
    }

    /// <summary>The span of a <see cref="Prepay"/>.</summary>
    /// <param name="account">The account.</param>
    /// <param name="wasPrepaid">Whether it is within another.</param>
    public readonly struct Prepayment(MemoryAccount account, bool wasPrepaid) : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose() => account._isPrepaid = wasPrepaid;
    }
}
