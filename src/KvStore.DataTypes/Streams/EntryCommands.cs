using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>The commands that count, list and remove the entries of one stream.</summary>
internal static class EntryCommands
{
    public static void Length(ref CommandContext context) =>
        context.Reply.Integer(new StoredStream(ref context, 1).Entries.Count);

    public static void Range(ref CommandContext context) => WriteRange(ref context, isReversed: false);

    public static void ReverseRange(ref CommandContext context) => WriteRange(ref context, isReversed: true);

    /// <summary>XDEL. It removes, and counts, every entry that has one of the ids.</summary>
    public static void Delete(ref CommandContext context)
    {
        var stream = new StoredStream(ref context, 1);
        if (!stream.Exists)
        {
            context.Reply.Integer(0);
            return;
        }
        if (!context.AreIds(2, context.Count))
            return;
        var state = stream.State;
        var isAnyFound = false;
        for (var i = 2; i < context.Count; i++)
        {
            var id = context.Id(i);
            if (stream.EntriesWith(id).Count == 0)
                continue;
            isAnyFound = true;
            if (id > state.MaxDeletedId)
                state = state with { MaxDeletedId = id };
        }
        // The state comes first: a key that lost its last member would also lose its expiry.
        if (isAnyFound)
            stream.Save(state);
        var deleted = 0;
        for (var i = 2; i < context.Count && isAnyFound; i++)
        {
            var id = context.Id(i);
            for (var left = stream.EntriesWith(id).Count; left > 0; left--, deleted++)
                stream.Delete(stream.Entries.From(id).NameAt(0));
        }
        context.Reply.Integer(deleted);
    }

    public static void Trim(ref CommandContext context)
    {
        var (options, index) = (default(TrimOptions), 2);
        if (!options.TryRead(ref context, ref index))
            return;
        if (index < context.Count)
            context.Reply.Error(Errors.Syntax);
        if (index < context.Count || !options.Check(ref context, mustTrim: true))
            return;
        var count = options.Apply(ref context, added: null, out var inSlices);
        if (inSlices is null)
            context.Reply.Integer(count);
        else
            context.Begin(inSlices);
    }

    public static void SetId(ref CommandContext context)
    {
        if (!TryReadState(ref context, out var wanted, out var ignoresDeleted))
            return;
        var stream = new StoredStream(ref context, 1);
        var entries = stream.Entries;
        if (!stream.Exists)
        {
            context.Reply.Error("ERR no such key"u8);
        }
        else if (wanted.LastId < stream.State.MaxDeletedId && !ignoresDeleted)
        {
            context.Reply.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"u8);
        }
        else if (wanted.LastId < entries.LastId)
        {
            context.Reply.Error("ERR The ID specified in XSETID is smaller than the target stream top item"u8);
        }
        else if (wanted.EntriesAdded >= 0 && wanted.EntriesAdded < entries.Count)
        {
            context.Reply.Error("ERR The entries_added specified in XSETID is smaller than the target stream length"u8);
        }
        else
        {
            var state = stream.State;
            stream.Save(new(
                wanted.LastId,
                wanted.MaxDeletedId == StreamId.Zero ? state.MaxDeletedId : wanted.MaxDeletedId,
                wanted.EntriesAdded < 0 ? state.EntriesAdded : wanted.EntriesAdded));
            SkipReusedIds(stream, wanted.LastId);
            context.Reply.Ok();
        }
    }

    // As in Redis, a group does not get an entry that is added below its position on purpose.
    private static void SkipReusedIds(StoredStream stream, StreamId lastId)
    {
        for (var i = 0; i < ConsumerGroup.CountIn(stream); i++)
        {
            ConsumerGroup.TryFind(stream, ConsumerGroup.At(stream, i).Name.ToArray(), out var group);
            if (group.Position is var position && position.LastDelivered > lastId)
                group.MoveTo(position with { Floor = position.LastDelivered });
        }
    }

    // An option that is absent leaves -1 or the zero id. With MAXDELETEDID 0-0, an import repeats what an older Redis
    // has accepted. Every release takes that option, and stores nothing for it.
    private static bool TryReadState(ref CommandContext context, out StreamState state, out bool ignoresDeleted)
    {
        (state, ignoresDeleted) = (default, false);
        var (maxDeleted, added) = (StreamId.Zero, -1L);
        if (!context.TryId(2, out var last))
            return false;
        for (var i = 3; i < context.Count; i += 2)
        {
            if (context.IsOption(i, "ENTRIESADDED"u8))
            {
                if (!context.TryInteger(i + 1, out added))
                    return false;
                if (added < 0)
                    return context.Refuse("ERR entries_added must be positive"u8);
            }
            else if (!context.IsOption(i, "MAXDELETEDID"u8))
            {
                return context.Refuse(Errors.Syntax);
            }
            else if (!context.TryId(i + 1, out maxDeleted))
            {
                return false;
            }
            else if (last < maxDeleted)
            {
                return context.Refuse(
                    "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id"u8);
            }
            else
            {
                ignoresDeleted |= maxDeleted == StreamId.Zero;
            }
        }
        state = new(last, maxDeleted, added);
        return true;
    }

    private static void WriteRange(ref CommandContext context, bool isReversed)
    {
        if (!context.TryStart(isReversed ? 3 : 2, out var start) || !context.TryEnd(isReversed ? 2 : 3, out var end))
            return;
        var count = long.MaxValue;
        for (var i = 4; i < context.Count; i += 2)
        {
            var isValid = context.IsOption(i, "COUNT"u8)
                ? context.TryInteger(i + 1, out count)
                : context.Refuse(Errors.Syntax);
            if (!isValid)
                return;
        }
        var members = new StoredStream(ref context, 1).Members;
        if (count <= 0 && members.Count > 0)
        {
            context.Reply.NullArray();
            return;
        }
        var range = new EntryList(members).From(start).UpTo(end);
        (isReversed ? range.TakeLast(count) : range.Take(count)).WriteTo(context.Reply, isReversed);
    }
}
