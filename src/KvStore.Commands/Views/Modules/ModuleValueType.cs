using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Modules;

/// <summary>
/// A module's type, apart from its commands. A value is a collection of <see cref="ModuleMembers"/>, so expiry,
/// copies, replication, moves, backups and undo need nothing from it.
/// </summary>
/// <param name="kind">The first byte of the name of each member. It is stored, so it never changes.</param>
/// <param name="typeName">What TYPE replies.</param>
internal abstract class ModuleValueType(byte kind, string typeName) : EncodedType
{
    private readonly byte[] _name = Encoding.ASCII.GetBytes(typeName);

    public byte Kind => kind;

    public string TypeName => typeName;

    /// <summary>How the console shows a value.</summary>
    public abstract ModuleView View { get; }

    public sealed override KeyType Type => KeyType.Module;

    public sealed override ReadOnlySpan<byte> Name => _name;

    public override KeyEvent MemberRemoved => KeyEvent.Delete;

    /// <summary>Whether a member from a dump or a backup may be stored. Commands must bear any set of such.</summary>
    public abstract bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value);

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits) => "raw"u8;

    /// <summary>
    /// The fields of <see cref="ModuleView.Describe"/> that name other keys. Redis's files keep such references, but
    /// its DUMP leaves them out.
    /// </summary>
    public virtual IReadOnlyList<string> ReferenceFields => [];

    /// <summary>Whether a member is such a reference.</summary>
    public virtual bool IsReference(ReadOnlySpan<byte> name) => false;

    /// <summary>Adds the references to the members of a DUMP that lacks them. False if there are none to add.</summary>
    /// <param name="members">As <see cref="ReadDump"/> gives them.</param>
    /// <param name="wordsOf">The words in a field of the reply to <see cref="ModuleView.Describe"/>.</param>
    public virtual bool TryAddReferences(
        List<(byte[] Name, byte[] Value)> members, Func<string, List<string>> wordsOf) => false;

    /// <summary>The oldest version in MODULE LIST that reads a payload with this ID; null if any does.</summary>
    public virtual (string Module, int Version)? OldestReaderOf(ulong moduleId) => null;

    public sealed override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        if (TryDumpAsRedis(keyspace, key, output))
            return;
        var (members, bytes) = (ModuleMembers.Of(keyspace.Collections(Type).Members(key), Kind), 0L);
        foreach (var member in members)
            output.ThrowIfTooLong(bytes += member.Name.Length + member.Value.Length);
        ModuleDump.Write(members, output);
    }

    public sealed override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        var ahead = input;
        if (format.Type != ModuleDump.ModuleType || ReadRedisDump(RdbText.ReadLength(ref ahead), ref ahead, budget)
            is not { } members)
            return null;
        input = ahead;
        return members;
    }

    /// <summary>Writes the payload that Redis's module reads. False if the value has no such form.</summary>
    protected abstract bool TryDumpAsRedis(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output);

    /// <summary>Reads a value of one of Redis's modules, up to its end mark. Returns null if it is another's.</summary>
    /// <param name="moduleId">The module's name and version, as <see cref="ModuleDump.IdOf"/> gives them.</param>
    /// <param name="input">The rest of the value. Fail it if it is malformed.</param>
    /// <param name="budget">Charge it for all memory that the value takes.</param>
    protected virtual DumpedMembers? ReadRedisDump(ulong moduleId, ref ByteCursor input, DumpBudget budget) => null;
}
