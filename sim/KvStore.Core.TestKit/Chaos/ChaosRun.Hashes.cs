using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Core.TestKit.Chaos;

/// <content>Hashes and databases: the entry of a key covers fields.</content>
internal sealed partial class ChaosRun
{
    private const int Fields = 6;

    private void WriteOneOfHashes(Replica replica)
    {
        var database = _random.Next(5) == 0 ? 1 : 0;
        var key = "key:" + _random.Next(_keys / 4);
        var field = Name(KeyType.Hash, database, key, "f" + _random.Next(Fields));
        var expiresAtMs = _random.Next(4) == 0 ? replica.NowMs + _random.Next(4_000) : 0;
        switch (_random.Next(100))
        {
            case 0 when _random.Next(_flushRarity) == 0:
                replica.Writes.BeginFlush(database).Complete();
                break;
            case 1 when _random.Next(_flushRarity) == 0:
                replica.Writes.TryFlush(_random.Next(2));
                break;
            case < 15:
                replica.Writes.Delete(Name(KeyType.None, database, key));
                break;
            case < 20:
                replica.Writes.Set(Name(KeyType.None, database, key), "text"u8, expiresAtMs);
                break;
            case < 25:
                replica.Writes.SetExpiry(Name(KeyType.None, database, key), expiresAtMs);
                break;
            case < 40:
                replica.Writes.Delete(field);
                break;
            default:
                replica.Writes.Set(field, new byte[_random.Next(_random.Next(150))], expiresAtMs);
                break;
        }
    }

    /// <summary>Whether an entry is gone because its key was given something newer.</summary>
    private bool IsCovered(Replica replica, Dictionary<string, Core.Versioning.VersionStamp> entries, Written written)
    {
        var name = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key));
        var key = Encoding.Latin1.GetString(
            Name(KeyType.None, name.Database, Encoding.Latin1.GetString(name.Key)));
        return name.IsMember && Covers(key);

        // One that was collected had been everywhere before.
        bool Covers(string by) =>
            entries.GetValueOrDefault(by) >= written.Version
            || _published.Values.Any(all => all.Any(w =>
                w.Key == by && w.Version > written.Version && w.Version.Clock <= replica.Status.CollectedClock));
    }

    private static byte[] Name(KeyType kind, int database, string key, string field = "") =>
        new StorageKey(database, Encoding.Latin1.GetBytes(key), kind, Encoding.Latin1.GetBytes(field)).ToArray();
}
