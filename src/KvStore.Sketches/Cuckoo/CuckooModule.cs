using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// A cuckoo filter is a collection of <see cref="CuckooMembers"/>. No library is used, because the hash, the layout and
/// the order of insertion must be Redis's, so that a filter can move in both directions.
/// </summary>
internal sealed class CuckooModule() : TypeModule(CuckooMembers.Kind, RedisName)
{
    public const string RedisName = "MBbloomCF";

    public override IReadOnlyList<CommandSpec> Commands => CuckooTable.Commands;

    public override ModuleView View { get; } = new("cuckoo filter", "CF.INFO")
    {
        Add = ["CF.ADD", "Item"], AddCreates = true, Count = "Number of items inserted",
        LookUp = ["CF.COUNT", "Estimated count"],
    };

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Modules, "cf.add");

    // An emptied block is removed, but the key remains.
    public override KeyEvent MemberRemoved => new(KeyspaceEventClasses.Modules, "cf.del");

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
        from spec in CuckooTable.Commands
        where spec.Writes
        let adds = spec.Name is "cf.addnx" or "cf.insert" or "cf.insertnx"
        let written = adds ? MemberWritten : new(KeyspaceEventClasses.Modules, spec.Name)
        select (spec.Name, new CommandEvents(written, Removed: null));

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        CuckooMembers.IsValid(name, value);

    protected override bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        var collections = keyspace.Collections(Type);
        var header = collections.TryGet(key, CuckooMembers.Header, out var entry)
            ? CuckooHeader.Read(entry.Value)
            : default;
        // Blocks without a header are dumped as an empty filter, since no command finds their items.
        if (header.Exists)
            CuckooDump.Write(collections.Members(key), header, output);
        else
            CuckooDump.Write(members: default, new CuckooOptions().Header, output);
        return true;
    }

    protected override DumpedMembers? ReadRedisDump(ulong moduleId, ref ByteCursor input, DumpBudget budget) =>
        moduleId == CuckooDump.ModuleId ? CuckooDump.Read(ref input, budget) : null;
}
