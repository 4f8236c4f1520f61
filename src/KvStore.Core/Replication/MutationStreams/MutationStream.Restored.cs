namespace KvStore.Core.Replication.MutationStreams;

/// <content>The mutations that come out of the log.</content>
internal sealed partial class MutationStream
{
    /// <summary>Takes back mutations that an earlier process had applied.</summary>
    public void Restore(Mutations message)
    {
        var progress = Origins.Of(message.Origin);
        var records = RecordsOf(message);
        ulong clock = 0;
        var isWhole = true;
        var failures = contents.Patches.Failures;
        ReleaseBases(message, progress);
        for (var i = 0; i < message.Count; i++)
        {
            var record = records.Read();
            if (!contents.IsPossible(record.WrittenClock))
            {
                isWhole = false;
                continue;
            }
            progress.NoteWrite(clock = record.WrittenClock);
            contents.RenewalHistory.Note(record);
            if (record.Kind == RecordKind.Receipt)
                TakeReceipt(record, message.Origin);
            if (!contents.IsCollected(record))
                contents.Apply(record, out _);
        }
        // What lies beyond too many gaps is in the keyspace, and asked for again.
        if (!progress.CanAdd(message.First, message.Last) || contents.Patches.Failures > failures)
        {
            progress.SawUpTo(clock);
            progress.Announce(message.Last);
            return;
        }
        progress.Add(message.First, message.Last, clock);
        contents.Renewals.OnApplied(message.Origin, progress.Applied);
        // A peer would refuse what was left out.
        if (!isWhole)
            return;
        if (NoteTerm(message, progress) is { } first)
            Origins.Boundaries.Restore(first);
        // A merge must reach the peers whole, and these records are in the reader's buffer.
        if (context.Stage.HasUnmergedWrites)
            _backlog.AddAnySize(message with { Records = message.Records.ToArray() });
        else
            _backlog.Add(message);
    }
}
