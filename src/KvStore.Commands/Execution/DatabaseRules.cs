using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Execution;

/// <summary>
/// Which databases a client may use. The setting of its own node counts, wherever its commands run. The databases after
/// the first 16 also need protocol 18.
/// </summary>
internal static class DatabaseRules
{
    private const string OutOfRange = "ERR DB index is out of range";

    /// <summary>How many databases the client of a command has.</summary>
    public static int CountFor(ref readonly CommandContext context) =>
        context.Databases.CountUnder(SettingFor(in context));

    /// <summary>Why a command may not name a database; null if it may.</summary>
    public static string? RefusalOf(ref readonly CommandContext context, long database) =>
        RefusalByRange(in context, database) ?? RefusalByProtocol(context.Replica, (int)database);

    /// <summary>
    /// Why SELECT fails; null if it does not. A connection's own never fails for the protocol: many clients send it
    /// once and ignore its reply, and would then write to database 0. Their next commands are refused instead.
    /// </summary>
    public static string? RefusalOfSelect(ref readonly CommandContext context, long database) =>
        context.IsNested ? RefusalOf(in context, database) : RefusalByRange(in context, database);

    /// <summary>Why the cluster cannot store the keys of a database yet; null if it can.</summary>
    public static string? RefusalByProtocol(Replica replica, int database) =>
        database < StorageKey.FirstDatabases || replica.Upgrades.Active >= ProtocolVersion.OneRedis
            ? null
            : $"ERR database {database} needs protocol {ProtocolVersion.OneRedis}, but the cluster uses "
                + $"{replica.Upgrades.Active}; upgrade all nodes, and lift protocol-limit";

    private static string? RefusalByRange(ref readonly CommandContext context, long database) =>
        database >= 0 && (database < SettingFor(in context) || database < CountFor(in context)) ? null : OutOfRange;

    private static int SettingFor(ref readonly CommandContext context) =>
        context.Session.Remote?.Databases ?? context.Databases.Configured;
}
