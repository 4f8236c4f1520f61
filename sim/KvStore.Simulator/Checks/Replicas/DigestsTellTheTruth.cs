using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>The digests of two replicas are equal where their contents are, and only there.</summary>
internal sealed class DigestsTellTheTruth(RunView view) : Invariant(view)
{
    public override string Name => "digest equality";

    public override bool NeedsRest => true;

    public override void AtEnd()
    {
        var replicas = View.Running.Select(static m => (Machine: m, m.Process!.Replica!))
            .Select(static m => (m.Machine, Digest: m.Item2.Data.Digest(), Contents: Contents(m.Item2)))
            .ToList();
        foreach (var other in replicas.Skip(1))
        {
            Checked();
            var first = replicas[0];
            var differing =
                first.Contents.Except(other.Contents).Concat(other.Contents.Except(first.Contents)).Take(3).ToList();
            if (first.Digest == other.Digest != (differing.Count == 0))
                Fail(
                    $"{first.Machine} and {other.Machine} have {(first.Digest == other.Digest ? "equal" : "different")} digests, and differ in {string.Join(", ", differing)}");
        }
    }

    /// <summary>
    /// Everything that a keyspace holds, tombstones included. What expires shows as expired, without its value: when a
    /// replica finds that it has is its own affair.
    /// </summary>
    public static List<(string Key, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, string Value)> Contents(Replica replica)
    {
        var dump = new Dump(NodeInspection.KeyspaceOf(replica));
        ulong cursor = 0;
        do
            cursor = NodeInspection.KeyspaceOf(replica).Scan(cursor, 1_000, Keyspace.Everything, ref dump);
        while (cursor != 0);
        return dump.Entries;
    }

    private readonly struct Dump(Keyspace keyspace) : IEntryVisitor
    {
        public List<(string Key, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, string Value)> Entries { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            var mayExpire = entry.Kind != EntryKind.Deleted
                && !StorageKey.NamesExpiry(key)
                && keyspace.RuleOf(key).DeadlineOf(entry.Version, entry.ExpiresAtMs) != 0;
            Entries.Add((
                Encoding.Latin1.GetString(key),
                entry.Version,
                mayExpire ? EntryKind.Expired : entry.Kind,
                entry.ExpiresAtMs,
                entry.Kind == EntryKind.Value && !mayExpire ? Encoding.UTF8.GetString(StoredValues.Of(entry)) : ""));
        }
    }
}
