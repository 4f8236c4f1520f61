using KvStore.Commands.Notifications;
using KvStore.Commands.Rdb;
using KvStore.Commands.Types;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Hashes;

/// <summary>A hash is a collection whose members are named by their fields.</summary>
internal sealed class HashType : CollectionType
{
    // Redis stores hashes up to these sizes as listpacks.
    private const int MaxListpackFields = 512;
    private const int MaxListpackBytes = 64;

    public override KeyType Type => KeyType.Hash;

    public override ReadOnlySpan<byte> Name => "hash"u8;

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Hashes, "hset");

    public override KeyEvent MemberRemoved => new(KeyspaceEventClasses.Hashes, "hdel") { RemovesMembers = true };

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
    [
        ("hset", new(MemberWritten, MemberRemoved)),
        ("hsetnx", new(MemberWritten, MemberRemoved)),
        ("hmset", new(MemberWritten, MemberRemoved)),
        ("hdel", new(MemberRemoved, MemberRemoved)),
        ("hincrby", new(new(KeyspaceEventClasses.Hashes, "hincrby"), MemberRemoved)),
        ("hincrbyfloat", new(new(KeyspaceEventClasses.Hashes, "hincrbyfloat"), MemberRemoved)),
    ];

    public override ReadOnlySpan<byte> EncodingOf(ICollections collections, ReadOnlySpan<byte> key)
    {
        if (collections.Count(key) > MaxListpackFields)
            return "hashtable"u8;
        var longest = new LongestPart();
        collections.Visit(key, ref longest);
        return longest.Bytes > MaxListpackBytes ? "hashtable"u8 : "listpack"u8;
    }

    public override void Dump(ICollections collections, ReadOnlySpan<byte> key, ReplyWriter reply) =>
        HashDump.Write(collections, key, reply);

    public override DumpedMembers? ReadDump(
        DumpFormat format, ref ByteCursor input, int maxLength, ref bool isTooLong) =>
        HashDump.Read(format, ref input, maxLength, ref isTooLong);

    private struct LongestPart : IEntryVisitor
    {
        public int Bytes { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Bytes = Math.Max(Bytes, Math.Max(key.Length, entry.Value.Length));
    }
}

/// <summary>Shorthand for the commands of this family.</summary>
internal static class HashKeyspace
{
    extension(IKeyspace keyspace)
    {
        public ICollections Hashes => keyspace.Collections(KeyType.Hash);
    }
}
