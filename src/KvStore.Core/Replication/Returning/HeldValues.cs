using System.Globalization;
using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// The held values of a replica without a log, by number. A keyspace of their own keeps them off the heap, whose limit
/// is below that of the data, and gives their memory back as the merge releases them.
/// </summary>
internal sealed class HeldValues(ulong hashSeed) : IHeldValues, IDisposable
{
    /// <summary>A few milliseconds of compaction.</summary>
    private const int ReclaimedPerTick = 100_000;

    private static readonly VersionStamp Stored = new(Clock: 1, new(1));
    private static readonly VersionStamp Released = new(Clock: 2, new(1));

    private Keyspace? _values;
    private ulong _count;

    public long MemoryBytes => _values?.ResidentBytes ?? 0;

    /// <summary>Stores the value of a write, and returns the write with a stub for it.</summary>
    public HeldWrite Add(in HeldWrite write)
    {
        var stub = new HeldStub(Hash: ++_count, write.Length, Offset: 0);
        _values ??= new(hashSeed);
        _values.Apply(NameOf(stub), new(Stored, EntryKind.Value, 0, write.Value.Span), out _, out _);
        return write.WithStub(this, stub);
    }

    public HeldWrite Load(in HeldWrite write) =>
        TryGet(write, out var entry) ? write.WithValue(entry.Value.ToArray()) : write.AsExpired();

    public bool IsReleased(in HeldWrite write) => !TryGet(write, out _);

    public void Release(in HeldWrite write) =>
        _values?.Apply(NameOf(write.Stub), new(Released, EntryKind.Deleted, 0, []), out _, out _);

    public void Reclaim() => _values?.Reclaim(ReclaimedPerTick);

    /// <summary>Frees all values. Others may be added afterwards.</summary>
    public void Dispose()
    {
        _values?.Dispose();
        _values = null;
    }

    private static byte[] NameOf(HeldStub stub) =>
        Encoding.ASCII.GetBytes(stub.Hash.ToString("x", CultureInfo.InvariantCulture));

    private bool TryGet(in HeldWrite write, out EntryView entry)
    {
        entry = default;
        return _values is not null && _values.TryGet(NameOf(write.Stub), out entry) && entry.Kind == EntryKind.Value;
    }
}
