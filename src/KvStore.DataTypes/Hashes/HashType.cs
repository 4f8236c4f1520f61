using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>A hash is a collection whose members are named by their fields.</summary>
internal sealed class HashType : CollectionType
{
    public static KeyEvent FieldSet { get; } = new(KeyspaceEventClasses.Hashes, "hset");

    public static KeyEvent FieldDeleted { get; } = new(KeyspaceEventClasses.Hashes, "hdel") { RemovesMembers = true };

    public override KeyType Type => KeyType.Hash;

    public override ReadOnlySpan<byte> Name => "hash"u8;

    public override KeyEvent MemberWritten => FieldSet;

    public override KeyEvent MemberRemoved => FieldDeleted;

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
    [
        ("hset", new(MemberWritten, MemberRemoved)),
        ("hsetnx", new(MemberWritten, MemberRemoved)),
        ("hmset", new(MemberWritten, MemberRemoved)),
        ("hdel", new(MemberRemoved, MemberRemoved)),
        ("hincrby", new(new(KeyspaceEventClasses.Hashes, "hincrby"), MemberRemoved)),
        ("hincrbyfloat", new(new(KeyspaceEventClasses.Hashes, "hincrbyfloat"), MemberRemoved)),
    ];

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits)
    {
        if (members.Count > limits.HashEntries)
            return "hashtable"u8;
        foreach (var member in members)
        {
            if (Math.Max(member.Name.Length, member.Value.Length) > limits.HashValueBytes)
                return "hashtable"u8;
        }
        return "listpack"u8;
    }

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply) =>
        HashDump.Write(keyspace.Collections(Type), key, reply);

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget) =>
        HashDump.Read(format, ref input, budget);
}

/// <summary>Shorthand for the commands of this family.</summary>
internal static class HashKeyspace
{
    extension(IKeyspace keyspace)
    {
        public ICollections Hashes => keyspace.Collections(KeyType.Hash);
    }
}
