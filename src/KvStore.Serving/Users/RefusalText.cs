using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Users;

/// <summary>What a client reads that may not do something, in the words of Redis 7.4 and Valkey 9.1.</summary>
internal static class RefusalText
{
    private const string Changed =
        "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command "
            + "is no longer allowed for the following reason: ";

    private static readonly byte[] ChangedReply = Encoding.ASCII.GetBytes($"-{Changed}");

    /// <summary>Whether another node's reply to a command of a transaction says that the user may not run it.</summary>
    public static bool IsOfTransaction(ReadOnlySpan<byte> reply) => reply.StartsWith(ChangedReply);

    /// <summary>The error line.</summary>
    public static string Of(RefusalKind kind, CommandSpec spec, CommandOrigin origin, string user)
    {
        if (origin == CommandOrigin.Transaction)
        {
            return Changed + kind switch
            {
                RefusalKind.Command => "no permission to execute the command or subcommand",
                RefusalKind.Key => "no permission to touch the specified keys",
                RefusalKind.Database => "no permission",
                _ => "no permission to access one of the channels used as arguments",
            };
        }
        return (origin == CommandOrigin.Connection ? "NOPERM " : "ERR ACL failure in script: ") + kind switch
        {
            RefusalKind.Command => Naming(kind, spec.Name, user),
            RefusalKind.Key => "No permissions to access a key",
            RefusalKind.Database => "No permissions to access database",
            _ => "No permissions to access a channel",
        };
    }

    /// <summary>The reason with the name of what was refused, as ACL DRYRUN gives it.</summary>
    public static string Naming(RefusalKind kind, string name, string user) => kind switch
    {
        RefusalKind.Command => $"User {user} has no permissions to run the '{name}' command",
        RefusalKind.Key => $"User {user} has no permissions to access the '{name}' key",
        RefusalKind.Database => $"User {user} has no permissions to access database {name}",
        _ => $"User {user} has no permissions to access the '{name}' channel",
    };
}
