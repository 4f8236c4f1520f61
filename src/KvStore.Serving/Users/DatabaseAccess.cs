using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Users;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Users;

/// <summary>Which databases a command uses, for users that are confined to some.</summary>
internal static class DatabaseAccess
{
    /// <summary>Whether it uses the connection's database. As in Valkey, every script and every write does.</summary>
    public static bool UsesSelected(CommandSpec spec)
    {
        if (spec.Has(CommandTraits.SkipsSelectedDatabase) || spec.Has(CommandFlags.PubSub))
            return false;
        var usesData = spec.HasKeys || spec.Has(CommandFlags.ReadOnly | CommandFlags.Write);
        return usesData || spec.IsScript || AclCategories.Contains("keyspace", spec);
    }

    /// <summary>Whether a command of operators reads or writes entries without naming their keys.</summary>
    public static bool IsAboutAllKeys(CommandSpec spec) =>
        !spec.HasKeys && spec.Has(CommandFlags.Admin) && spec.Has(CommandFlags.ReadOnly | CommandFlags.Write);

    /// <summary>
    /// Finds a database that the call uses besides the selected one, and that is not allowed. Returns its number, or
    /// the command's name if the call gives none; null if there is none.
    /// </summary>
    public static byte[]? FindOther(CommandSpec spec, RequestArguments arguments, IReadOnlySet<int> allowed) =>
        spec.Databases switch
        {
            DatabaseUse.FirstArgument => Named(arguments[1], allowed),
            DatabaseUse.SecondArgument => Named(arguments[2], allowed),
            DatabaseUse.BothArguments => Named(arguments[1], allowed) ?? Named(arguments[2], allowed),
            DatabaseUse.Option => Named(TargetOfCopy(arguments), allowed),
            // KVDATA MARK asks about these commands without arguments.
            DatabaseUse.StorageKey when arguments.Count > 2 =>
                Numbered(StorageKey.Parse(arguments[2]).Database, allowed),
            DatabaseUse.Zero => Numbered(0, allowed),
            _ => UsesAll(spec, arguments) ? Encoding.ASCII.GetBytes(spec.Name) : null,
        };

    /// <summary>
    /// Why a command may not select a database by itself; null if it may. That needs what a client would need: SELECT
    /// under its own name, and the permission for it.
    /// </summary>
    public static string? RefusalToSelect(ref readonly CommandContext context, int database)
    {
        // Every connection starts in database 0.
        if (database == 0)
            return null;
        var (arguments, number) = (new ArgumentList(), Encoding.ASCII.GetBytes($"{database}"));
        arguments.Add("select"u8);
        arguments.Add(number);
        if (context.Names.Find("select"u8) is { } select && select.Has(CommandTraits.Selects)
            && context.Users.FindRefusal(select, arguments.Take(0, 2), context.Session.User, database) is null)
            return null;
        context.Users.OnRefused(context.Session, new(RefusalKind.Database, number));
        return $"NOPERM No permissions to access database {database}: this connection may not SELECT it";
    }

    private static bool UsesAll(CommandSpec spec, RequestArguments arguments) =>
        spec.Has(CommandTraits.NeedsAllDatabases, arguments) || IsAboutAllKeys(spec);

    // The last DB counts.
    private static ReadOnlySpan<byte> TargetOfCopy(RequestArguments arguments)
    {
        ReadOnlySpan<byte> target = [];
        for (var i = 4; i < arguments.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(arguments[i - 1], "DB"u8))
                target = arguments[i];
        }
        return target;
    }

    // The command itself refuses what is no database's number.
    private static byte[]? Named(ReadOnlySpan<byte> argument, IReadOnlySet<int> allowed) =>
        AsciiInteger.TryParse(argument, out var number) && number is >= 0 and <= int.MaxValue
            ? Numbered((int)number, allowed)
            : null;

    private static byte[]? Numbered(int database, IReadOnlySet<int> allowed) =>
        allowed.Contains(database) ? null : Encoding.ASCII.GetBytes($"{database}");
}
