using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sets;

/// <summary>A set is a collection whose members have only names. Values are written empty and never read.</summary>
internal sealed class SetType : CollectionType
{
    // The RDB types. Plain is a count and the members; Redis writes small sets as listpacks since 7.2.
    private const byte Plain = 2;
    private const byte Intset = 11;
    private const byte Listpack = 20;

    public override KeyType Type => KeyType.Set;

    public override ReadOnlySpan<byte> Name => "set"u8;

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Sets, "sadd");

    public override KeyEvent MemberRemoved => new(KeyspaceEventClasses.Sets, "srem") { RemovesMembers = true };

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
    [
        ("sadd", new(MemberWritten, MemberRemoved)),
        ("srem", new(MemberWritten, MemberRemoved)),
        ("smove", new(MemberWritten, MemberRemoved)),
        ("spop", new(null, MemberRemoved with { Name = "spop" })),
        Stores("sinterstore"),
        Stores("sunionstore"),
        Stores("sdiffstore"),
    ];

    public static (byte[] Name, byte[] Value) MemberOf(byte[] name) => (name, []);

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits)
    {
        if (IntegerSet.Fits(members, limits.IntsetEntries))
            return "intset"u8;
        foreach (var member in members)
        {
            if (members.Count > limits.SetEntries || member.Name.Length > limits.SetValueBytes)
                return "hashtable"u8;
        }
        return "listpack"u8;
    }

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var members = keyspace.Collections(Type).Members(key);
        var minBytes = 0L;
        foreach (var member in members)
            minBytes += RdbText.MinSize(member.Name);
        reply.ThrowIfTooLong(minBytes);
        var output = DumpPayload.Begin(Plain);
        RdbText.WriteLength(output, members.Count);
        foreach (var member in members)
            RdbText.Write(output, member.Name);
        reply.Bulk(DumpPayload.Seal(output));
    }

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!CanRead(format))
            return null;
        var members = new DumpedMembers([]);
        Read(format, ref input, budget, name => members.All.Add(MemberOf(name.ToArray())));
        return members;
    }

    public static bool CanRead(DumpFormat format) => format.Type is Plain or Intset or Listpack;

    /// <summary>Reads a dumped set member by member.</summary>
    public static void Read(
        DumpFormat format, ref ByteCursor input, DumpBudget budget, Action<ReadOnlySpan<byte>> onMember)
    {
        if (format.Type == Plain)
        {
            for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
                onMember(RdbText.Read(ref input, budget));
            return;
        }
        var names = RdbText.ReadPacked(
            ref input, budget, format.Type == Intset ? IntegerSet.Read : PackedList.ReadListpack);
        foreach (var name in names)
            onMember(name);
    }

    private static (string, CommandEvents) Stores(string command) =>
        (command, new(new(KeyspaceEventClasses.Sets, command), KeyEvent.Delete));
}

/// <summary>Shorthand for the commands of this family.</summary>
internal static class SetKeyspace
{
    extension(IKeyspace keyspace)
    {
        public ICollections Sets => keyspace.Collections(KeyType.Set);
    }
}
