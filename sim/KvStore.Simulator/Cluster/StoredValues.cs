using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Simulator.Disk;

namespace KvStore.Simulator.Cluster;

/// <summary>Where a cold value is read.</summary>
/// <param name="Name">Its storage key.</param>
/// <param name="Value">What its replica knows of it.</param>
/// <param name="File">Null if the replica has no such file.</param>
/// <param name="Offset">In that file.</param>
internal sealed record ColdPlace(byte[] Name, ColdValue Value, MountedFile? File, long Offset)
{
    /// <summary>The bits that were flipped in it.</summary>
    public IReadOnlyList<DiskRot> Rots => File?.Content.RotsIn(Offset, Value.Length) ?? [];

    /// <summary>Whether its bytes are there, if the disk reads them correctly.</summary>
    public bool IsIntact => Value.Describes(Read());

    /// <summary>The bytes at this place as they were written, before any bit was flipped.</summary>
    public byte[] ReadWritten()
    {
        var bytes = Read();
        foreach (var rot in Value.Describes(bytes) ? [] : Rots)
            bytes[rot.Offset - Offset] ^= (byte)(1 << rot.Bit);
        return bytes;
    }

    private byte[] Read()
    {
        var bytes = new byte[Value.Length];
        File?.Content.Read(Offset, bytes);
        return bytes;
    }
}

/// <summary>Reads values for the checks: no fault reaches these reads, and the node does not notice them.</summary>
internal static class StoredValues
{
    /// <summary>Use this in place of <see cref="EntryView.Value"/>.</summary>
    public static ReadOnlySpan<byte> Of(in EntryView entry) =>
        entry.Stored.IsCold ? PlaceOf([], entry).ReadWritten() : entry.Value;

    /// <summary>All cold values of a replica.</summary>
    public static List<ColdPlace> ColdOf(Replica replica)
    {
        var (visitor, cursor) = (new Collector([]), 0UL);
        do
            cursor = NodeInspection.KeyspaceOf(replica).Scan(cursor, 1_000, Keyspace.Everything, ref visitor);
        while (cursor != 0);
        return visitor.Places;
    }

    /// <summary>Whether a replica has an undamaged copy of another's cold value.</summary>
    public static bool HasCopy(Replica replica, ColdPlace place) =>
        NodeInspection.KeyspaceOf(replica).TryGet(place.Name, out var entry)
        && entry.Kind == EntryKind.Value && entry.Stored.Hash == place.Value.Hash
        && (!entry.Stored.IsCold || PlaceOf([], entry).IsIntact);

    private static ColdPlace PlaceOf(byte[] name, in EntryView entry)
    {
        var (reader, value) = (entry.Stored.Reader!, entry.Stored.Cold);
        var position = reader.PositionOf(value);
        return new(name, value, (MountedFile?)reader.Files?.FileAt(position), ValueFiles.OffsetOf(position));
    }

    private readonly record struct Collector(List<ColdPlace> Places) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (entry.Stored.IsCold)
                Places.Add(PlaceOf(key.ToArray(), entry));
        }
    }
}
