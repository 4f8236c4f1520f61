using KvStore.Commands.Notifications;
using KvStore.Commands.Rdb;
using KvStore.Commands.Settings;
using KvStore.Commands.Types;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Sets;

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

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits) =>
        IntegerSet.Fits(members, limits.IntsetEntries) ? "intset"u8 : "hashtable"u8;

    public override void Dump(ICollections collections, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var members = collections.Members(key);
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
        List<byte[]>? names;
        switch (format.Type)
        {
            case Plain:
                names = [];
                for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
                    names.Add(RdbText.Read(ref input, budget).ToArray());
                break;
            case Intset:
                names = IntegerSet.Read(RdbText.Read(ref input, budget), budget);
                break;
            case Listpack:
                names = PackedList.ReadListpack(RdbText.Read(ref input, budget), budget);
                break;
            default:
                return null;
        }
        if (names is null)
            input.Fail();
        return new(names?.ConvertAll(MemberOf) ?? []);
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
