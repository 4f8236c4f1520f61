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

    /// <summary>Whether a command, in upper case, belongs to a module.</summary>
    public static bool HasCommand(string name) => name.Contains('.', StringComparison.Ordinal)
        && StoreCommands.Table.Types.Modules.Cast<TypeModule>().SelectMany(static module => module.Commands)
            .Any(spec => spec.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
}
