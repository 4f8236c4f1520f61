using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Bloom;

/// <summary>A Bloom filter is a collection of <see cref="BloomMembers"/>.</summary>
internal sealed class BloomType : CollectionType
{
    public const string TypeName = "MBbloom--";

    public const string Unavailable = "ERR Bloom filters need protocol 17; upgrade all nodes, and lift protocol-limit";

    public override KeyType Type => KeyType.Sketch;

    public override ReadOnlySpan<byte> Name => "MBbloom--"u8;

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Modules, "bf.add");

    public override KeyEvent MemberRemoved => KeyEvent.Delete;

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
        from spec in BloomTable.Commands
        where spec.Writes
        let written = spec.Name == "bf.reserve" ? new(KeyspaceEventClasses.Modules, spec.Name) : MemberWritten
        select (spec.Name, new CommandEvents(written, Removed: null));

    /// <summary>Whether every node knows the type. An older one would read its members as strings.</summary>
    public static bool IsAvailable(Replica replica) => replica.Upgrades.Active >= ProtocolVersion.PeerHealth;

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits) => "raw"u8;

    public override void Dump(ICollections collections, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var bytes = 0L;
        foreach (var member in collections.Members(key))
            reply.ThrowIfTooLong(bytes += member.Name.Length + member.Value.Length);
        reply.Bulk(BloomDump.PayloadOf(collections.Members(key)));
    }

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        var ahead = input;
        if (format.Type != BloomDump.ModuleType || RdbText.ReadLength(ref ahead) != BloomDump.ModuleId)
            return null;
        input = ahead;
        return new(BloomDump.Read(ref input, budget));
    }
}
