using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>A stream is a collection of entries and of its groups' state; see <see cref="StreamNames"/>.</summary>
internal sealed class StreamType : EncodedType
{
    // These commands name their events themselves, and their other writes have none.
    private static readonly string[] SilentCommands =
        ["xackdel", "xdelex", "xack", "xnack", "xreadgroup", "xclaim", "xautoclaim", "xgroup|delconsumer"];

    // With one event each, whichever members they write or delete.
    private static readonly string[] PlainCommands =
        ["xadd", "xdel", "xtrim", "xsetid", "xgroup|create", "xgroup|setid", "xgroup|destroy", "xgroup|createconsumer"];

    public static KeyEvent Added { get; } = EventOf("xadd");

    public static KeyEvent Deleted { get; } = EventOf("xdel");

    public static KeyEvent Trimmed { get; } = EventOf("xtrim");

    public static KeyEvent ConsumerCreated { get; } = EventOf("xgroup|createconsumer");

    public static KeyEvent ConsumerDeleted { get; } = EventOf("xgroup|delconsumer");

    public override KeyType Type => KeyType.Stream;

    public override ReadOnlySpan<byte> Name => "stream"u8;

    public override KeyEvent MemberWritten => Added;

    public override KeyEvent MemberRemoved { get; } = EventOf("xdel") with { RemovesMembers = true };

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
    [
        .. PlainCommands.Select(static name => (name, new CommandEvents(EventOf(name), EventOf(name)))),
        .. SilentCommands.Select(static name => (name, new CommandEvents(null, null))),
    ];

    public override bool CanEndWait(ReadOnlySpan<byte> member) => !StreamNames.IsOfConsumer(member);

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits) => "stream"u8;

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output) =>
        StreamDumpWriter.Write(new StoredStream(keyspace.Collections(Type), key), output);

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget) =>
        RestoredStream.Read(format, ref input, budget);

    private static KeyEvent EventOf(string command) => new(KeyspaceEventClasses.Streams, command.Replace('|', '-'));
}
