using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Searches the backlog for the last writes of a leader, to tell whether it may have served a blocked command.
/// </summary>
internal sealed class RecentWrites(ReplicaContext context, Origins origins, MutationStream stream)
{
    // All waiters of one caller ask about the same writes, within a moment.
    private (IncarnationId Origin, long After, long Applied) _searched;
    private HashSet<byte[]>? _keys;

    /// <summary>
    /// Whether a mutation of an origin beyond a number wrote a storage key or one of its members. Also true if this
    /// replica has such a mutation and cannot tell.
    /// </summary>
    public bool MayTouch(IncarnationId origin, long after, ReadOnlySpan<byte> key)
    {
        if (origins.HoldsBeyond(origin))
            return true;
        var search = (origin, after, origins.AppliedOf(origin));
        if (search != _searched)
            (_searched, _keys) = (search, KeysWritten(origin, after));
        // The search could not tell which keys were written, so any may have been.
        if (_keys is null)
            return true;
        return _keys.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key);
    }

    /// <summary>Frees the result of the last search.</summary>
    public void Forget() => (_searched, _keys) = (default, null);

    // Null after a flush, or if the backlog has lost some of the mutations.
    private HashSet<byte[]>? KeysWritten(IncarnationId origin, long after)
    {
        var messages = stream.Backlog.NewestFirst((from, last) => from == origin && last > after);
        if (origin == context.Identity.Incarnation && origins.Pending is { Count: > 0 } pending)
            messages = messages.Append(new(origin, pending.Last - pending.Count + 1, pending.Count, pending.Records));
        var (keys, reached) = (new HashSet<byte[]>(BytesComparer.Instance), after);
        foreach (var message in messages.OrderBy(static message => message.First))
        {
            if (message.First > reached + 1)
                return null;
            var records = message.Records.Span;
            for (var number = message.First; number <= message.Last; number++)
            {
                var record = EntryRecord.Read(ref records, origin);
                if (number <= after)
                    continue;
                if (record.Kind == RecordKind.Flush)
                    return null;
                keys.Add(StorageKey.Parse(record.Key).Owner.ToArray());
            }

            reached = Math.Max(reached, message.Last);
        }

        return reached >= origins.AppliedOf(origin) ? keys : null;
    }
}
