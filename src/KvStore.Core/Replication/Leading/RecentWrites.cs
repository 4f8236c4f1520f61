using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Leading;

/// <summary>
/// Searches the mutations that this replica has applied and another had not, for WATCH through a follower. They are the
/// newest in the backlog, so the cost depends on the follower's lag and not on the size of the watched keys.
/// </summary>
internal sealed class RecentWrites(ReplicaContext context, Origins origins, MutationStream stream)
{
    /// <summary>
    /// Whether a mutation beyond <paramref name="seen"/> flushed the data or wrote a matching storage key. Also true if
    /// the backlog no longer has them all.
    /// </summary>
    public bool Touch(VersionVector seen, Func<ReadOnlySpan<byte>, bool> matches)
    {
        var self = context.Identity.Incarnation;
        var missing = origins.Others.Keys.Append(self).Sum(o => Math.Max(0, origins.AppliedOf(o) - SeenOf(o)));
        var pending = origins.Pending;
        var unpublished = new Mutations(self, pending.Last - pending.Count + 1, pending.Count, pending.Records);
        foreach (var message in stream.Backlog.NewestFirst(IsUnseen).Prepend(unpublished))
        {
            var records = message.Records.Span;
            for (var number = message.First; number <= message.Last; number++)
            {
                var record = EntryRecord.Read(ref records, message.Origin);
                if (number <= SeenOf(message.Origin))
                    continue;
                if (record.Kind == RecordKind.Flush || matches(record.Key))
                    return true;
                if (number <= origins.AppliedOf(message.Origin))
                    missing--;
            }
            if (missing <= 0)
                return false;
        }
        return true;

        bool IsUnseen(IncarnationId origin, long last) => last > SeenOf(origin);

        // Not the watermark: while a request waits, it may pass mutations that the gateway had not seen.
        long SeenOf(IncarnationId origin) => seen[origin].IsClosed ? long.MaxValue : seen[origin].Number;
    }
}
