using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;

namespace KvStore.Commands.Users;

/// <summary>What a client reads that may not do something, in the words of Redis 7.0.15.</summary>
internal static class RefusalText
{
    private const string Changed =
        "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command "
            + "is no longer allowed for the following reason: ";

    /// <summary>The error line.</summary>
    public static string Of(RefusalKind kind, CommandSpec spec, CommandOrigin origin) => (origin, kind) switch
    {
        (CommandOrigin.Connection, RefusalKind.Command) =>
            $"NOPERM this user has no permissions to run the '{spec.Name}' command",
        (CommandOrigin.Connection, RefusalKind.Key) =>
            "NOPERM this user has no permissions to access one of the keys used as arguments",
        (CommandOrigin.Connection, _) =>
            "NOPERM this user has no permissions to access one of the channels used as arguments",
        (CommandOrigin.Transaction, RefusalKind.Command) =>
            Changed + "no permission to execute the command or subcommand",
        (CommandOrigin.Transaction, RefusalKind.Key) => Changed + "no permission to touch the specified keys",
        (CommandOrigin.Transaction, _) =>
            Changed + "no permission to access one of the channels used as arguments",
        (_, RefusalKind.Command) => "ERR The user executing the script can't run this command or subcommand",
        (_, RefusalKind.Key) =>
            "ERR The user executing the script can't access at least one of the keys mentioned in the command "
                + "arguments",
        _ => "ERR The user executing the script can't publish to the channel mentioned in the command",
    };

    /// <summary>The same for ACL DRYRUN.</summary>
    public static string OfDryRun(RefusalKind kind, string name) => kind switch
    {
        RefusalKind.Command => $"This user has no permissions to run the '{name}' command",
        RefusalKind.Key => $"This user has no permissions to access the '{name}' key",
        _ => $"This user has no permissions to access the '{name}' channel",
    };
}
