using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The state of a watched key, by which any replica can tell whether it has changed. A collected tombstone takes its
/// version along, so the mark also has what a removal would change, and when it was taken.
/// </summary>
/// <param name="Clock">Of its last write; 0 if none is known.</param>
/// <param name="Type">Its type.</param>
/// <param name="Members">How many members it has.</param>
/// <param name="ExpiresAtMs">Its deadline; 0 for none.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct KeyMark(ulong Clock, KeyType Type, int Members, long ExpiresAtMs)
{
    public const int Bytes = 29;

    /// <summary>The replica's clock when the mark was taken.</summary>
    private ulong TakenAt { get; init; }

    /// <summary>The mark of a storage key now.</summary>
    public static KeyMark Of(ReadOnlySpan<byte> name, Replica replica) =>
        StateOf(name, replica.Data) with { TakenAt = replica.Status.Clock };

    public static KeyMark Read(ref ByteReader from) =>
        new(from.UInt64(), (KeyType)from.Byte(), from.Int32(), from.Int64()) { TakenAt = from.UInt64() };

    public void Write(ByteWriter to)
    {
        to.UInt64(Clock);
        to.Byte((byte)Type);
        to.Int32(Members);
        to.Int64(ExpiresAtMs);
        to.UInt64(TakenAt);
    }

    /// <summary>Whether the key may have changed since this mark was taken.</summary>
    public bool IsOutdated(ReadOnlySpan<byte> name, Replica replica)
    {
        var now = StateOf(name, replica.Data);
        if (now.Clock > Clock || now with { Clock = Clock, TakenAt = TakenAt } != this)
            return true;
        // A key or member that has come and gone leaves no trace once its tombstone is collected.
        return (Type == KeyType.None || Type.IsCollection()) && replica.Status.CollectedClock > TakenAt;
    }

    private static KeyMark StateOf(ReadOnlySpan<byte> name, ReplicaData data)
    {
        data.Live.TryGet(name, out var entry, out var type);
        var version = data.NewestVersion(name);
        // A flush does not change a key that is absent.
        if (type == KeyType.None)
            return new(version > data.Flushes.Of(name) ? version.Clock : 0, type, Members: 0, ExpiresAtMs: 0);
        var clock = Math.Max(version.Clock, data.Live.RuleOf(name).Version.Clock);
        return type.IsCollection()
            ? new(clock, type, data.CountMembers(name).Live, data.Live.ExpiryOfCollection(name))
            : new(clock, type, Members: 0, entry.ExpiresAtMs);
    }
}
