using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;

namespace KvStore.Bloom;

/// <summary>
/// A Bloom filter that has come from RedisBloom. The commands of <see cref="BloomModule"/> serve it too.
/// <code>
/// 02                    the <see cref="RedisHeader"/>
/// 02 layer:2 block:4    256 bytes of a layer, or its rest; a missing block has no bit set
/// </code>
/// </summary>
internal sealed class RedisBloomModule() : TypeModule(MemberKind, Own.TypeName)
{
    public const byte MemberKind = 2;

    private static readonly BloomModule Own = new();

    public override IReadOnlyList<CommandSpec> Commands => [];

    public override ModuleView View => Own.View;

    public override KeyEvent MemberWritten => Own.MemberWritten;

    public override IEnumerable<(string Command, CommandEvents Events)> Events => [];

    /// <inheritdoc cref="BloomMembers.IdOf"/>
    public static long IdOf(int layer, uint block) => BloomMembers.IdOf(layer, block, MemberKind);

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name is [MemberKind]
        ? new RedisHeader(value).IsValid()
        : name is [MemberKind, ..] and { Length: BloomMembers.BlockNameBytes }
            && value.Length is > 0 and <= RedisLayer.BlockBytes;

    protected override bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        var collections = keyspace.Collections(Type);
        return collections.TryGet(key, [MemberKind], out var header)
            && RedisDump.TryWrite(new(header.Value), collections.Members(key), TypeName, output);
    }

    protected override DumpedMembers? ReadRedisDump(ulong moduleId, ref ByteCursor input, DumpBudget budget) =>
        moduleId - ModuleDump.IdOf(TypeName, 0) is <= RedisDump.Version and var version
            ? new(RedisDump.Read((int)version, ref input, budget))
            : null;
}
