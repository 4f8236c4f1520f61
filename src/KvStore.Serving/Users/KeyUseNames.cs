using KvStore.Commands.Execution;

namespace KvStore.Serving.Users;

/// <summary>The flags of a key as COMMAND INFO and COMMAND GETKEYSANDFLAGS give them, in Redis's order.</summary>
internal static class KeyUseNames
{
    private static readonly (KeyUse Flag, string Name)[] All =
    [
        (KeyUse.ReadOnly, "RO"), (KeyUse.ReadWrite, "RW"), (KeyUse.Overwrite, "OW"), (KeyUse.Remove, "RM"),
        (KeyUse.Access, "access"), (KeyUse.Update, "update"), (KeyUse.Insert, "insert"), (KeyUse.Delete, "delete"),
        (KeyUse.NotKey, "not_key"), (KeyUse.VariableFlags, "variable_flags"),
    ];

    public static string[] Of(KeyUse use) =>
        [.. All.Where(each => use.HasFlag(each.Flag)).Select(static each => each.Name)];
}
