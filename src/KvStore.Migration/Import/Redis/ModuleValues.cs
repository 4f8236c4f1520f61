using System.Text;
using KvStore.Client;
using KvStore.Commands;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.DataTypes.Json;

namespace KvStore.Migration.Import.Redis;

/// <summary>The values of modules other than JSON. They travel as their DUMP, which only the node reads.</summary>
internal static class ModuleValues
{
    /// <summary>The module whose values TYPE calls so; null if there is none.</summary>
    public static ModuleValueType? Named(string type) => StoreCommands.Table.Types.ModuleNamed(type);

    /// <summary>Whether a node may be able to restore the values with this ID.</summary>
    public static bool IsKnown(ulong id) => id == ModuleDump.ModuleId || Named(ModuleDump.NameOf(id)) is not null;

    /// <summary>Whether a payload is of any module but JSON.</summary>
    public static bool IsPayload(ReadOnlySpan<byte> payload)
    {
        var input = new ByteCursor(payload);
        return input.Byte() == ModuleDump.ModuleType && !JsonDump.CanRead(RdbText.ReadLength(ref input));
    }

    /// <summary>The module of a payload in one of Redis's layouts; null for any other.</summary>
    public static ModuleValueType? TypeOf(ReadOnlySpan<byte> payload)
    {
        var input = new ByteCursor(payload);
        return input.Byte() == ModuleDump.ModuleType ? Named(ModuleDump.NameOf(RdbText.ReadLength(ref input))) : null;
    }

    /// <summary>The members that a node would store for a module's payload; null if it could not read it.</summary>
    public static List<(byte[] Name, byte[] Value)>? MembersOf(ReadOnlySpan<byte> payload, int maxValueBytes)
    {
        if (payload.Length <= DumpPayload.FooterBytes)
            return null;
        var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes]);
        var format = new DumpFormat(payload[0], DumpPayload.VersionOf(payload));
        var read = StoreCommands.Table.Types.ReadDump(format, ref input, new(payload.Length, maxValueBytes));
        return !input.HasFailed && read is (_, (var members, null)) ? members : null;
    }

    /// <summary>Adds the references that Redis leaves out of a DUMP, such as the rules of a series.</summary>
    public static async Task<ReadOnlyMemory<byte>> CompleteAsync(
        SourceNode node, byte[] key, ReadOnlyMemory<byte> payload, int maxValueBytes)
    {
        if (TypeOf(payload.Span) is not { ReferenceFields.Count: > 0 } type
            || await node.TryAsync(type.View.Describe, key) is not { } description
            || MembersOf(payload.Span, maxValueBytes) is not { } members
            || !type.TryAddReferences(members, field => [.. WordsOf(description.Find(field))]))
            return payload;
        return ModuleDump.PayloadOf(members).ToArray();
    }

    /// <summary>Whether a command, in upper case, belongs to a module.</summary>
    public static bool HasCommand(string name) => name.Contains('.', StringComparison.Ordinal)
        && StoreCommands.Table.Types.Modules.Cast<TypeModule>().SelectMany(static module => module.Commands)
            .Any(spec => spec.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>The scalars in a reply, with one character for each byte.</summary>
    public static IEnumerable<string> WordsOf(Reply? reply) => reply switch
    {
        null or { Kind: ReplyKind.Null } => [],
        { Kind: ReplyKind.Array or ReplyKind.Map } => reply.Items.SelectMany(WordsOf),
        { Kind: ReplyKind.Integer } => [reply.ToString()],
        _ => [Encoding.Latin1.GetString(reply.Bytes.Span)],
    };
}
