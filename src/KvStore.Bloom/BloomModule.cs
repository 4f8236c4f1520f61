using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;

namespace KvStore.Bloom;

/// <summary>A Bloom filter is a collection of <see cref="BloomMembers"/>.</summary>
internal sealed class BloomModule() : TypeModule(BloomMembers.Kind, "MBbloom--")
{
    public override IReadOnlyList<CommandSpec> Commands => BloomTable.Commands;

    public override ModuleView View { get; } = new("Bloom filter", "BF.INFO")
    {
        Add = ["BF.ADD", "Item"], AddCreates = true, Count = "Number of items inserted",
        LookUp = ["BF.EXISTS", "Probably present (1) or absent (0)"],
    };

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Modules, "bf.add");

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
        from spec in BloomTable.Commands
        where spec.Writes
        let written = spec.Name is "bf.reserve" or "bf.loadchunk"
            ? new(KeyspaceEventClasses.Modules, spec.Name)
            : MemberWritten
        select (spec.Name, new CommandEvents(written, Removed: null));

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        BloomMembers.IsValid(name, value);

    /// <summary>Its bits come from another hash, and the items are not known.</summary>
    protected override bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output) => false;
}
