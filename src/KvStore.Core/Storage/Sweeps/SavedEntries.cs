using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Copies of entries, which are written again after all others were discarded.</summary>
internal sealed unsafe class SavedEntries
{
    private readonly List<Saved> _entries = [];

    public int Count => _entries.Count;

    /// <summary>The bytes of their names and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Copies the entries of a key that a judge lets stay, and returns how many it has not.</summary>
    public int Add<TJudge>(Partition partition, Record* record, ref TJudge judge)
        where TJudge : IEntryJudge, allows ref struct
    {
        var key = new EntryPlace { Key = record }.Own;
        // First, because it decides whether an expired value is missing.
        var refused = key.Expiry.Exists ? Add(partition, key.Expiry, ref judge) : 0;
        refused += key.Exists ? Add(partition, key, ref judge) : 0;
        for (var set = partition.MembersOf(record).First; set.Exists; set = set.Next)
        {
            for (var members = new PlaceWalk(key, set); members.MoveNext();)
                refused += Add(partition, members.Place, ref judge);
        }
        return refused;
    }

    /// <summary>Writes them into a keyspace that has none of their keys, and reports no change.</summary>
    public void WriteTo(Keyspace keyspace, long nowMs)
    {
        keyspace.Changes.IsMuted = true;
        foreach (var (name, version, kind, expiresAtMs, value, reader, options, lastAccess) in _entries)
        {
            var place = keyspace.Find(name, out var partition);
            // Corruption may have given two members one name.
            if (place.Exists)
                continue;
            partition.Write(ref place, name, new(version, kind, expiresAtMs, new StoredValue(value, reader)), options);
            place.Key->LastAccess = lastAccess;
            if (kind >= EntryKind.Expired && keyspace.Find(name, out _) is var lapsed)
                partition.Expirer.ReviewLapsed(ref lapsed, nowMs);
        }
        keyspace.Changes.IsMuted = false;
    }

    private int Add<TJudge>(Partition partition, EntryPlace place, ref TJudge judge)
        where TJudge : IEntryJudge, allows ref struct
    {
        var mark = partition.Codec.Scratch.Mark;
        var name = partition.NameOf(place);
        var entry = place.Read(partition.Codec);
        var stays = judge.MayStay(name, entry);
        if (stays)
        {
            var options = place.Page == null ? default : new MemberOptions(null, place.Header.Sequence, WasPaged: true);
            var (value, reader) = (entry.Stored.Raw.ToArray(), entry.Stored.Reader);
            _entries.Add(new(
                name.ToArray(), entry.Version, entry.Kind, entry.ExpiresAtMs, value, reader, options,
                place.Key->LastAccess));
            Bytes += name.Length + value.Length;
        }
        partition.Codec.Scratch.Release(mark);
        return stays ? 0 : 1;
    }

    private sealed record Saved(
        byte[] Name, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, byte[] Value, ColdReader? Reader,
        MemberOptions Options, uint LastAccess);
}
