using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Replication.Writes;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>A trim with ACKED or DELREF, which asks every group about each entry that it passes.</summary>
/// <param name="rule">The option.</param>
/// <param name="count">The most entries to delete.</param>
/// <param name="reply">Writes the reply after the last slice, given the number of deleted entries.</param>
internal sealed class ReferenceTrim(ReferenceRule rule, int count, Action<ReplyWriter, long> reply) : Removal
{
    private StreamId? _passed;
    private int _kept;

    // Each deletion waits until the next is found, so that the last slice has a write for the events to travel with.
    private (StreamId Id, int Count) _chosen;

    /// <summary>The greatest id that may be deleted.</summary>
    public required StreamId LastId { get; init; }

    /// <summary>So many entries up to <see cref="LastId"/> stay, even if another leader trims meanwhile.</summary>
    public required long MinLength { get; init; }

    /// <summary>The trim ends when it has had to keep so many ids.</summary>
    public required int MaxKept { get; init; }

    public int Deleted { get; private set; }

    /// <summary>Runs the first slice, or all of the trim if it must be one step. True if it is complete.</summary>
    public bool Start(ref CommandContext context) => Run(
        ref context,
        context.RemovesInSlices(long.MaxValue) ? ClientWrites.SinglesPerSlice : long.MaxValue,
        clock: ulong.MaxValue);

    public override bool RemoveSlice(ref CommandContext context)
    {
        if (!Run(ref context, ClientWrites.SinglesPerSlice, Command.Clock))
            return false;
        if (Deleted > 0)
            context.Notify(StreamType.Trimmed, context[1]);
        return true;
    }

    protected override void WriteResult(ReplyWriter writer) => reply(writer, Deleted);

    private bool Run(ref CommandContext context, long maxWrites, ulong clock)
    {
        var stream = new StoredStream(ref context, 1);
        var deleter = new EntryDeleter(ref context, rule);
        var goal = Math.Min(count, Deleted + stream.Entries.UpTo(LastId).Count - MinLength);
        var steps = Math.Max(1, (maxWrites / deleter.WritesPerEntry) - 1);
        var rest = _passed is { } passed ? stream.Entries.After(passed) : stream.Entries;
        while (Deleted + _chosen.Count < goal && _kept < MaxKept)
        {
            var next = rest.Take(1);
            var (id, sharing) = (next.FirstId, next.Count);
            if (sharing == 0 || id <= _passed || id > LastId || id > deleter.Delivered)
                break;
            if (steps-- == 0)
                return false;
            _passed = id;
            if (deleter.Keeps(id))
            {
                _kept++;
                rest = rest.Skip(sharing);
                continue;
            }
            DeleteChosen(stream, deleter, clock);
            _chosen = (id, sharing);
            rest = stream.Entries.After(id);
        }
        if (Deleted < goal)
            DeleteChosen(stream, deleter, clock);
        return true;
    }

    private void DeleteChosen(StoredStream stream, EntryDeleter deleter, ulong clock)
    {
        if (_chosen.Count == 0)
            return;
        // The next leader does not wait for this trim. Its entries come after the command.
        var entries = stream.EntriesWith(_chosen.Id);
        for (var i = 0; i < entries.Count; i++)
        {
            if (stream.VersionOf(entries.NameAt(i)).Clock > clock)
                return;
        }
        Deleted += deleter.Delete(_chosen.Id, isTrim: true) ?? 0;
    }
}
