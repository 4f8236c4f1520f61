using System.Buffers.Binary;

namespace KvStore.Core.Log;

/// <summary>
/// The contents of a <see cref="SegmentMarker"/>'s file: how far the log was synced, stored apart from the log. It is
/// written after each sync and is not synced itself, so it is a lower bound. The file has it twice, 4 KiB apart:
/// <code>
///   synced     8+8 segment and offset
///   owner      8+8 LogOwner at that position: the replica, and its last entry or -1
///   crc32c     4   of the folder's replica id and the 32 bytes before
/// </code>
/// An empty file, as release 0.7.0 writes it, says nothing.
/// </summary>
internal readonly record struct SyncedMark(LogPosition Synced, LogOwner Owner)
{
    public const int FileBytes = SecondCopyAt + Size;

    private const int CrcAt = 4 * sizeof(long);
    private const int Size = CrcAt + sizeof(uint);
    private const int SecondCopyAt = 4096;

    /// <summary>Returns the newer of the copies that are intact; null if neither is.</summary>
    public static SyncedMark? Read(IDiskFile file, ReplicaId replica) =>
        Newer(ReadCopy(file, 0, replica), ReadCopy(file, SecondCopyAt, replica));

    public static SyncedMark? Newer(SyncedMark? one, SyncedMark? other) =>
        one is null || other?.Synced > one.Value.Synced ? other : one;

    /// <summary>The contents of a new file.</summary>
    public byte[] ToArray(ReplicaId replica)
    {
        var bytes = new byte[FileBytes];
        Encode(bytes, replica);
        Encode(bytes.AsSpan(SecondCopyAt), replica);
        return bytes;
    }

    /// <summary>Overwrites the mark in place.</summary>
    /// <exception cref="IOException">The file can't be written.</exception>
    public void Write(IDiskFile file, ReplicaId replica)
    {
        Span<byte> bytes = stackalloc byte[Size];
        Encode(bytes, replica);
        file.Write(0, bytes);
        file.Write(SecondCopyAt, bytes);
    }

    private static SyncedMark? ReadCopy(IDiskFile file, long offset, ReplicaId replica)
    {
        Span<byte> bytes = stackalloc byte[Size];
        if (file.Read(offset, bytes) < Size)
            return null;
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[CrcAt..]) != Crc(bytes, replica))
            return null;
        var synced = new LogPosition(
            BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]));
        var owner = new ReplicaId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
        var entry = BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]);
        return new(synced, new(owner, entry < 0 ? null : entry));
    }

    private static uint Crc(ReadOnlySpan<byte> bytes, ReplicaId replica) =>
        Crc32c.End(Crc32c.Add(Crc32c.Add(Crc32c.Start, replica.Value), bytes[..CrcAt]));

    private void Encode(Span<byte> bytes, ReplicaId replica)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Synced.Segment);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], Synced.Offset);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], Owner.Replica.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], Owner.LastEntry ?? -1);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[CrcAt..], Crc(bytes, replica));
    }
}
