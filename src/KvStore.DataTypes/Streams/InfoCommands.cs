using KvStore.Commands.Execution;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>The subcommands of XINFO: <c>XINFO subcommand key ...</c>.</summary>
internal static class InfoCommands
{
    private const int DefaultCount = 10;

    public static void Stream(ref CommandContext context)
    {
        if (!TryFind(ref context, out var stream) || !TryReadCount(ref context, out var count))
            return;
        var reply = context.Reply;
        var isFull = context.Count > 3;
        var entries = stream.Entries;
        var state = stream.State;
        // Redis's storage nodes are estimated, for tools that chart them.
        var nodes = entries.Count == 0
            ? 0
            : ((entries.Count - 1) / TrimOptions.NodeSize(context.Encodings, entries[0])) + 1;
        reply.Map(isFull ? 9 : 10);
        reply.Field("length", entries.Count);
        reply.Field("radix-tree-keys", nodes);
        reply.Field("radix-tree-nodes", nodes + 1);
        Field(reply, "last-generated-id", state.LastId);
        Field(reply, "max-deleted-entry-id", state.MaxDeletedId);
        reply.Field("entries-added", Math.Max(state.EntriesAdded, entries.Count));
        Field(reply, "recorded-first-entry-id", entries.FirstId);
        var groups = ConsumerGroup.CountIn(stream);
        if (!isFull)
        {
            reply.Field("groups", groups);
            Field(reply, "first-entry", entries, 0);
            Field(reply, "last-entry", entries, entries.Count - 1);
            return;
        }
        reply.Bulk("entries");
        entries.Take(count).WriteTo(reply);
        reply.Bulk("groups");
        reply.Array(groups);
        for (var i = 0; i < groups; i++)
            WriteFullGroup(in context, ConsumerGroup.At(stream, i), count);
    }

    public static void Groups(ref CommandContext context)
    {
        if (!TryFind(ref context, out var stream))
            return;
        var reply = context.Reply;
        var groups = ConsumerGroup.CountIn(stream);
        reply.Array(groups);
        for (var i = 0; i < groups; i++)
        {
            var group = ConsumerGroup.At(stream, i);
            BeginNamed(reply, 6, group.Name);
            reply.Field("consumers", group.Consumers().Count);
            reply.Field("pending", group.Pending().Count);
            WritePosition(in context, group);
        }
    }

    public static void Consumers(ref CommandContext context)
    {
        if (!TryFind(ref context, out var stream))
            return;
        var reply = context.Reply;
        if (!ConsumerGroup.TryFind(stream, context[3], out var group))
        {
            reply.Error(GroupCommands.NoSuchGroup(in context));
            return;
        }
        var (consumers, nowMs, showsActive) = (group.Consumers(), context.Keyspace.NowMs, context.ShowsNewerFields);
        reply.Array(consumers.Count);
        foreach (var (name, (seenAtMs, activeAtMs)) in consumers)
        {
            BeginNamed(reply, showsActive ? 4 : 3, name);
            reply.Field("pending", group.PendingOf(name).Count);
            reply.Field("idle", Math.Max(0, nowMs - seenAtMs));
            if (showsActive)
                reply.Field("inactive", activeAtMs == ConsumerTimes.Never ? -1 : Math.Max(0, nowMs - activeAtMs));
        }
    }

    private static bool TryFind(scoped ref CommandContext context, out StoredStream stream)
    {
        stream = new StoredStream(ref context, 2);
        return stream.Exists || context.Refuse("ERR no such key"u8);
    }

    // [FULL [COUNT count]]
    private static bool TryReadCount(ref CommandContext context, out long count)
    {
        count = DefaultCount;
        if (context.Count == 3 || (context.Count == 4 && context.Is(3, "FULL"u8)))
            return true;
        if (context.Count != 6 || !context.Is(3, "FULL"u8) || !context.Is(4, "COUNT"u8))
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return false;
        }
        var isInteger = context.TryInteger(5, out count);
        if (count < 0)
            count = DefaultCount;
        return isInteger;
    }

    private static void WriteFullGroup(ref readonly CommandContext context, ConsumerGroup group, long count)
    {
        var reply = context.Reply;
        BeginNamed(reply, 7, group.Name);
        WritePosition(in context, group);
        WritePending(reply, group.Pending(), count, withConsumers: true);
        var (consumers, showsActive) = (group.Consumers(), context.ShowsNewerFields);
        reply.Bulk("consumers");
        reply.Array(consumers.Count);
        foreach (var (name, (seenAtMs, activeAtMs)) in consumers)
        {
            BeginNamed(reply, showsActive ? 5 : 4, name);
            reply.Field("seen-time", seenAtMs);
            if (showsActive)
                reply.Field("active-time", activeAtMs);
            WritePending(reply, group.PendingOf(name), count, withConsumers: false);
        }
    }

    private static void WritePosition(ref readonly CommandContext context, ConsumerGroup group)
    {
        var (reply, position) = (context.Reply, group.Position);
        var late = new LateEntries(in context, group, position, count: 0).Count;
        var hasLag = late > 0 || new ReadProgress(group.Stream).HasLag(position);
        Field(reply, "last-delivered-id", position.LastDelivered);
        Field(reply, "entries-read", position.EntriesRead == GroupPosition.Unknown ? null : position.EntriesRead);
        Field(reply, "lag", hasLag ? group.Stream.Entries.After(position.LastDelivered).Count + late : null);
    }

    private static void WritePending(ReplyWriter reply, PendingList pending, long count, bool withConsumers)
    {
        reply.Field("pel-count", pending.Count);
        reply.Bulk("pending");
        var shown = pending.Take(count);
        reply.Array(shown.Count);
        for (var i = 0; i < shown.Count; i++)
        {
            var entry = shown[i];
            reply.Array(withConsumers ? 4 : 3);
            entry.Id.WriteTo(reply);
            if (withConsumers)
                reply.Bulk(entry.Consumer);
            reply.Integer(entry.Delivery.AtMs);
            reply.Integer(entry.Delivery.Count);
        }
    }

    private static void BeginNamed(ReplyWriter reply, int fields, ReadOnlySpan<byte> name)
    {
        reply.Map(fields);
        reply.Bulk("name");
        reply.Bulk(name);
    }

    private static void Field(ReplyWriter reply, string name, StreamId id)
    {
        reply.Bulk(name);
        id.WriteTo(reply);
    }

    private static void Field(ReplyWriter reply, string name, long? value)
    {
        reply.Bulk(name);
        if (value is { } known)
            reply.Integer(known);
        else
            reply.Null();
    }

    private static void Field(ReplyWriter reply, string name, EntryList entries, int index)
    {
        reply.Bulk(name);
        if (entries.Count > 0)
            entries[index].WriteTo(reply);
        else
            reply.Null();
    }
}
