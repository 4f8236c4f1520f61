using KvStore.Commands.Values.Rdb;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Views.Types;

/// <summary>A type whose dump is more than a list of its members. DUMP and RDB files share its writer.</summary>
internal abstract class EncodedType : CollectionType
{
    /// <summary>Writes the dump of an existing key. Each call writes the same bytes.</summary>
    public abstract void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output);

    public sealed override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var output = new DumpOutput { Reply = reply };
        Dump(keyspace, key, output);
        reply.Bulk(output.Seal());
    }
}
