using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Sessions;

/// <summary>
/// Decides what WORD is in <c>redis://WORD@host</c> while <c>REDISCLI_AUTH</c> has a password too. In redis-cli it is
/// the password, but scripts also name a user in this way. It is tried as a password first, because a server logs the
/// user of a failed login.
/// </summary>
internal static class LoneLoginWord
{
    public static async Task<CommandLine> ResolveAsync(CommandLine line, Terminal terminal)
    {
        if (!line.UserMayBePassword)
            return line;
        var word = line.Access.User;
        var anonymous = line.Endpoint! with { Access = line.Access with { User = "default", Password = null } };
        using var connection = await NodeConnection.OpenAsync(anonymous, line.Timeout);
        // Unlike the form with a user, this fails if the default user accepts every password.
        var reply = await connection.SendAsync([[.. "AUTH"u8], Encoding.UTF8.GetBytes(word)]);
        if (!reply.IsError)
            return line with { Access = anonymous.Access with { Password = word } };
        terminal.WriteError("kv: warning: the word before the URL's @ is not the server's password, so it is taken "
            + "for a user; name a user with --user");
        return line;
    }
}
