using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Lists;

/// <summary>A list is a collection whose members are named by their <see cref="ListPosition"/>.</summary>
internal sealed class ListType : CollectionType
{
    private static readonly KeyEvent LeftPush = new(KeyspaceEventClasses.Lists, "lpush");
    private static readonly KeyEvent RightPush = new(KeyspaceEventClasses.Lists, "rpush");
    private static readonly KeyEvent LeftPop = Removal("lpop");
    private static readonly KeyEvent RightPop = Removal("rpop");

    public static KeyEvent Trimmed { get; } = Removal("ltrim");

    public override KeyType Type => KeyType.List;

    public override ReadOnlySpan<byte> Name => "list"u8;

    public override KeyEvent MemberWritten => RightPush;

    public override KeyEvent MemberRemoved => LeftPop;

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
    [
        ("lpush", new(LeftPush, null)),
        ("lpushx", new(LeftPush, null)),
        ("rpush", new(RightPush, null)),
        ("rpushx", new(RightPush, null)),
        ("lpop", new(null, LeftPop)),
        ("rpop", new(null, RightPop)),
        ("linsert", new(new(KeyspaceEventClasses.Lists, "linsert"), null)),
        ("lset", new(new(KeyspaceEventClasses.Lists, "lset"), null)),
        ("lrem", new(null, Removal("lrem"))),
    ];

    public static KeyEvent Pushed(ListEnd end) => end == ListEnd.Head ? LeftPush : RightPush;

    public static KeyEvent Popped(ListEnd end) => end == ListEnd.Head ? LeftPop : RightPop;

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits)
    {
        // About what a listpack adds to an element.
        const int overheadBytes = 2;
        var bytes = 0L;
        foreach (var member in members)
        {
            bytes += member.Value.Length + overheadBytes;
            if (members.Count > limits.List.Entries || bytes > limits.List.Bytes)
                return "quicklist"u8;
        }
        return "listpack"u8;
    }

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply) =>
        ListDump.Write(keyspace.Collections(Type).Members(key), reply);

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget) =>
        ListDump.Read(format, ref input, budget);

    private static KeyEvent Removal(string name) => new(KeyspaceEventClasses.Lists, name) { RemovesMembers = true };
}
