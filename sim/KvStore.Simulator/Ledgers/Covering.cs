using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// Which entries take others with them that are older: what a key was given its fields.
/// </summary>
internal static class Covering
{
    /// <summary>The names of the entries that may cover one.</summary>
    /// <param name="name">Its storage key, each byte a character.</param>
    public static IEnumerable<string> NamesFor(string name)
    {
        var entry = StorageKey.Parse(Encoding.Latin1.GetBytes(name));
        return entry.IsMember ? [Name(entry.Owner)] : [];
    }

    /// <summary>The name of the expiry entry that may apply to an entry.</summary>
    public static string ExpiryOf(string name) => Name(StorageKey.Parse(Encoding.Latin1.GetBytes(name)).Expiry);

    /// <summary>Whether an entry is the deadline of a field.</summary>
    public static bool IsFieldDeadline(string name) => StorageKey.Parse(Encoding.Latin1.GetBytes(name)).IsFieldDeadline;

    /// <summary>The name of the field that has this deadline entry.</summary>
    public static string FieldOf(string name) =>
        Name(StorageKey.Parse(Encoding.Latin1.GetBytes(name)).As(KeyType.Hash));

    /// <summary>The name of a field of a hash in the first database.</summary>
    public static string NameOfField(string key, string field) =>
        Name(new StorageKey(0, Encoding.Latin1.GetBytes(key), KeyType.Hash, Encoding.Latin1.GetBytes(field)));

    /// <summary>The key that clients know an entry by: of a field that of its hash.</summary>
    public static string KeyOf(string name) =>
        Encoding.Latin1.GetString(StorageKey.Parse(Encoding.Latin1.GetBytes(name)).Key);

    /// <summary>The slot of an entry.</summary>
    public static int SlotOf(string name) => Slot.Of(Encoding.Latin1.GetBytes(name));

    /// <summary>The place of a storage key in a map.</summary>
    public static KeyPlace PlaceOf(string name, SlotMap map) => map.Pins.PlaceOf(Encoding.Latin1.GetBytes(name));

    /// <summary>
    /// The version up to which a replica can't have an entry: its flush version, or that of an entry which covers it.
    /// </summary>
    public static VersionStamp FloorOf(Replica replica, string name)
    {
        var floor = replica.Data.Flushes.Of(Encoding.Latin1.GetBytes(name));
        foreach (var covering in NamesFor(name))
        {
            if (NodeInspection.KeyspaceOf(replica).TryGet(Encoding.Latin1.GetBytes(covering), out var entry)
                && entry.Version > floor)
            {
                floor = entry.Version;
            }
        }
        return floor;
    }

    private static string Name(StorageKey name) => Encoding.Latin1.GetString(name.ToArray());
}
