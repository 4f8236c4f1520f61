using System.Buffers.Binary;

namespace KvStore.Core.Storage;

/// <summary>
/// The name of a field with a deadline in a backup or a slot move. These write entries again under new versions, so one
/// record has both: the field's value and its key's deadline as usual, and the field's deadline in its name.
/// <code>
///   FF Ed length key deadline:8 field     Unix milliseconds, big-endian
/// </code>
/// </summary>
public static class ExpiringField
{
    /// <summary>The bytes that the deadline adds to a name.</summary>
    public const int DeadlineBytes = sizeof(long);

    /// <summary>The name for a storage key with a field deadline; the storage key itself for 0.</summary>
    public static ReadOnlySpan<byte> Join(ReadOnlySpan<byte> name, long deadlineMs)
    {
        if (deadlineMs == 0)
            return name;
        var field = StorageKey.Parse(name);
        var member = new byte[DeadlineBytes + field.Member.Length];
        BinaryPrimitives.WriteInt64BigEndian(member, deadlineMs);
        field.Member.CopyTo(member.AsSpan(DeadlineBytes));
        return new StorageKey(field.Database, field.Key, KeyTypes.FieldDeadline, member).ToArray();
    }

    /// <summary>Reverses <see cref="Join"/>. Any other name is returned as it is, with a deadline of 0.</summary>
    public static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> name, out long deadlineMs)
    {
        var joined = StorageKey.Parse(name);
        deadlineMs = joined is { IsFieldDeadline: true, Member.Length: >= DeadlineBytes }
            ? Math.Max(BinaryPrimitives.ReadInt64BigEndian(joined.Member), 0)
            : 0;
        return deadlineMs == 0
            ? name
            : new StorageKey(joined.Database, joined.Key, KeyType.Hash, joined.Member[DeadlineBytes..]).ToArray();
    }
}
