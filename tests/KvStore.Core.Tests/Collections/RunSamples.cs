using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Collections;

/// <summary>Runs for the key "k": ranges, ranges with a hole, and old and new members in any order.</summary>
internal sealed class RunSamples(Random random, MemberSamples samples)
{
    /// <summary>Applies entries as one run, and returns them in the order of their arrival.</summary>
    public static List<PlainKey.Entry> Apply(Keyspace keyspace, List<PlainKey.Entry> entries, VersionStamp known)
    {
        var first = entries[0];
        using var batch = new MemberBatch(first.Type, first.Kind, int.MaxValue);
        entries.ForEach(entry => batch.Add(entry.Member, entry.Value));
        var run = new MemberRun(
            new StorageKey(0, "k"u8, first.Type).ToArray(),
            new(first.Version, first.Kind, first.ExpiresAtMs, batch.RunAt(0)));
        run.IsWellFormed().ShouldBeTrue();
        var skipped = keyspace.ApplyByPage(run, known, out _);
        for (var member = run.Read(); member.MoveNext();)
        {
            if (skipped[member.Index])
                keyspace.Apply(member.Key, member.Entry, out _, out _);
        }
        return [.. entries.Index().OrderBy(entry => skipped[entry.Index]).Select(static entry => entry.Item)];
    }

    public List<PlainKey.Entry> Draw(PlainKey plain, KeyType type, VersionStamp version, int size)
    {
        var live = plain.Members();
        var names = live.Skip(random.Next(live.Count)).Take(random.Next(2 * size))
            .Select(static e => e.Member).ToList();
        if (names.Count > 2 && random.Next(4) == 0)
            names.RemoveAt(names.Count / 2);
        var isDeletion = random.Next(2) == 0;
        if (names.Count == 0 || !isDeletion || random.Next(4) == 0)
        {
            names.AddRange(plain.Entries.Values.Where(_ => random.Next(10) == 0).Select(static e => e.Member));
            for (var left = random.Next(size); left >= 0; left--)
                names.Add(samples.Name(type, version, size * 20));
            if (random.Next(3) > 0)
                names.Sort(static (one, other) => one.AsSpan().SequenceCompareTo(other));
        }
        var ownMs = random.Next(10) == 0 ? version.UnixMs + random.Next(200) : 0;
        return
        [
            .. names.DistinctBy(Convert.ToHexString, StringComparer.Ordinal).Select(name => isDeletion
                ? new PlainKey.Entry(type, name, version, EntryKind.Deleted, 0, [])
                : new PlainKey.Entry(type, name, version, EntryKind.Value, ownMs, samples.Value(type))),
        ];
    }
}
