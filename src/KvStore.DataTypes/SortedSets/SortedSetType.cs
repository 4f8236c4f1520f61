using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>A sorted set is a collection whose values are scores; see <see cref="Score"/>.</summary>
internal sealed class SortedSetType : CollectionType
{
    public static KeyEvent Incremented { get; } = Event("zincr");

    public static KeyEvent PoppedMin { get; } = Removal("zpopmin");

    public static KeyEvent PoppedMax { get; } = Removal("zpopmax");

    public override KeyType Type => KeyType.SortedSet;

    public override ReadOnlySpan<byte> Name => "zset"u8;

    public override KeyEvent MemberWritten => Event("zadd");

    public override KeyEvent MemberRemoved => Removal("zrem");

    // Increments and pops name their events themselves, because these depend on the arguments.
    public override IEnumerable<(string Command, CommandEvents Events)> Events
    {
        get
        {
            foreach (var name in (string[])["zremrangebyrank", "zremrangebyscore", "zremrangebylex"])
                yield return (name, new(null, Removal(name)));
            foreach (var name in (string[])["zrangestore", "zunionstore", "zinterstore", "zdiffstore"])
                yield return (name, new(Event(name), KeyEvent.Delete));
            yield return ("geosearchstore", new(Event("geosearchstore"), KeyEvent.Delete));
            foreach (var name in (string[])["georadius", "georadiusbymember"])
                yield return (name, new(Event("georadiusstore"), KeyEvent.Delete));
        }
    }

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits)
    {
        if (members.Count > limits.SortedSetEntries)
            return "skiplist"u8;
        foreach (var member in members)
        {
            if (member.Name.Length > limits.SortedSetValueBytes)
                return "skiplist"u8;
        }
        return "listpack"u8;
    }

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply) =>
        SortedSetDump.Write(keyspace.Collections(Type).Members(key), reply);

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget) =>
        SortedSetDump.Read(format, ref input, budget);

    private static KeyEvent Event(string name) => new(KeyspaceEventClasses.SortedSets, name);

    private static KeyEvent Removal(string name) => Event(name) with { RemovesMembers = true };
}

/// <summary>Shorthand for the commands of this family.</summary>
internal static class SortedSetKeyspace
{
    extension(IKeyspace keyspace)
    {
        public ICollections SortedSets => keyspace.Collections(KeyType.SortedSet);
    }
}
