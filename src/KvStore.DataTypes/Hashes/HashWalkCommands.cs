using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>The commands that go over all fields of a hash.</summary>
internal static class HashWalkCommands
{
    /// <summary>Which parts of the fields a reply has.</summary>
    [Flags]
    private enum Parts
    {
        Fields = 1,
        Values = 2,
    }

    public static void GetAll(ref CommandContext context) => Write(ref context, Parts.Fields | Parts.Values);

    public static void Keys(ref CommandContext context) => Write(ref context, Parts.Fields);

    public static void Values(ref CommandContext context) => Write(ref context, Parts.Values);

    public static void RandomField(ref CommandContext context) =>
        RandomMembers.Run(ref context, KeyType.Hash, "WITHVALUES"u8, WriteValue);

    // Unlike SSCAN, and as released, it checks the options even if the key is missing, and has large pages.
    public static void Scan(ref CommandContext context)
    {
        if (ScanCursor.TryRead(ref context, 2, out var cursor)
            && ScanOptions.TryRead(ref context, 3, hasType: false, out var options))
        {
            new MemberScan(context.Keyspace.Hashes.Members(context[1]), cursor, options, context.Facts)
                .Write(context.Reply, WriteValue, minCount: MemberScan.SinglePageMembers);
        }
    }

    private static void Write(ref CommandContext context, Parts parts)
    {
        var writer = new PartWriter(context.Reply, parts);
        var count = context.Keyspace.Hashes.Count(context[1]);
        do
        {
            if (parts == (Parts.Fields | Parts.Values))
                context.Reply.Map(count);
            else
                context.Reply.Array(count);
            context.Keyspace.Hashes.Visit(context[1], ref writer);
        }
        while (writer.Restart());
    }

    private static void WriteValue(ReplyWriter reply, ref ReplyMeter meter, ReadOnlySpan<byte> value) =>
        meter.Bulk(reply, value);

    private struct PartWriter(ReplyWriter reply, Parts parts) : IEntryVisitor
    {
        private ReplyMeter _meter;

        public bool Restart() => _meter.Restart(reply);

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (parts.HasFlag(Parts.Fields))
                _meter.Bulk(reply, key);
            if (parts.HasFlag(Parts.Values))
                _meter.Value(reply, entry);
        }
    }
}
