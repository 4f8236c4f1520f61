using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Sketches.Blocks;

/// <summary>
/// A module whose values are <see cref="SketchMembers"/>. No library is used, because a sketch must be stored in
/// blocks, and continue one from Redis with the same hashes and centroids.
/// </summary>
/// <param name="kind">The first byte of the name of each member.</param>
/// <param name="typeName">The name of Redis's type.</param>
/// <param name="group">The prefix of its commands, and their ACL category.</param>
/// <param name="written">The command that names the event of a peer's write.</param>
internal abstract class SketchModule<THeader>(byte kind, string typeName, string group, string written)
    : TypeModule(kind, typeName)
    where THeader : unmanaged, ISketchHeader
{
    protected const CommandFlags Grows = Write | DenyOom | Ordered;

    // A follower that lags would break the error bound.
    protected const CommandFlags Reads = ReadOnly | Ordered;

    /// <summary>What a transaction is charged for an argument that changes a block in each row.</summary>
    protected const int RowsBytes = 4 * (SketchMembers.NameBytes + SketchMembers.BlockBytes);

    private const int MaxHeaderBytes = 64;

    /// <summary>The payload as it grows, and the reply.</summary>
    private const int DumpCopies = 3;

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Modules, $"{group}.{written}");

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
        from spec in Commands
        where spec.Writes
        select (spec.Name, new CommandEvents(new(KeyspaceEventClasses.Modules, spec.Name), Removed: null));

    protected virtual Part LastPart => Part.Cells;

    public override bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name.Length == 1
        ? SketchMembers.ParseHeader<THeader>(value) is not null
        : name.Length == SketchMembers.NameBytes && (Part)name[1] is var part && part <= LastPart
            && (part == Part.Items || value.Length is > 0 and <= SketchMembers.BlockBytes);

    protected sealed override DumpedMembers? ReadRedisDump(ulong moduleId, ref ByteCursor input, DumpBudget budget)
    {
        if (moduleId != ModuleDump.IdOf(TypeName, version: 0))
            return null;
        var dump = new RedisDump(Kind, budget);
        var header = Read(dump, ref input);
        return dump.Finish(ref input, header);
    }

    protected sealed override bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        var members = new SketchMembers(keyspace, key, Kind);
        if (members.Header<THeader>() is not { } header || CellBytesOf(header) > DumpedCells.MaxBytes)
            return false;
        var cells = new DumpedCells(keyspace.Collections(Type).Members(key), Kind, CellBytesOf(header));
        // The zeros of a sparse sketch take room here, and none in the keyspace.
        var sizeBytes = cells.SizeBytes;
        output.ThrowIfTooLong(sizeBytes);
        keyspace.Account.Charge(DumpCopies * sizeBytes);
        var fields = ModuleFields.Begin(output, TypeName, version: 0);
        if (!TryWrite(fields, members, header, cells))
            return false;
        fields.End();
        return true;
    }

    /// <summary>The length of the string in which Redis saves the cells; 0 if it has none.</summary>
    protected virtual long CellBytesOf(THeader header) => 0;

    /// <summary>Writes the fields that <see cref="Read"/> reads. False if Redis could not load them.</summary>
    protected abstract bool TryWrite(ModuleFields fields, SketchMembers members, THeader header, DumpedCells cells);

    /// <summary>Adds the blocks of Redis's value to <paramref name="dump"/>. An invalid header refuses it.</summary>
    protected abstract THeader Read(RedisDump dump, ref ByteCursor input);

    protected CommandSpec Command(
        string name, int arity, CommandFlags flags, CommandMethod method, string syntax, string summary,
        string complexity = "O(1)", int argumentBytes = 32) =>
        new(new(group), $"{group}.{name}", arity, flags | Extension, KeyPositions.OneKey, method)
        {
            Syntax = syntax,
            Summary = summary,
            Complexity = complexity,
            MemberOverheadBytes = argumentBytes,
            HeaderBytes = MaxHeaderBytes + SketchMembers.BlockBytes,
            MovableKeys = name == "merge" ? static arguments => KeyPositions.Counted(arguments, 2) : null,
        };
}
