using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Views;

/// <summary>From where a command comes that a user may not execute.</summary>
public enum CommandOrigin
{
    /// <summary>A connection has sent it.</summary>
    Connection,

    /// <summary>EXEC executes it.</summary>
    Transaction,

    /// <summary>A script calls it.</summary>
    Script,
}

/// <summary>Who may do what. Used on the store's turn.</summary>
public interface IUsers
{
    /// <summary>The largest <see cref="LogLength"/>. Every refusal searches the log.</summary>
    const int MaxLogLength = 10_000;

    /// <summary>All users, by name.</summary>
    IReadOnlyList<User> All { get; }

    /// <summary>What users were refused last, newest first.</summary>
    IReadOnlyList<AccessLogEntry> Log { get; }

    /// <summary>How many entries <see cref="Log"/> keeps: <c>acllog-max-len</c>.</summary>
    long LogLength { get; set; }

    /// <summary>The user of this name; null where there is none.</summary>
    User? Find(string name);

    /// <summary>Whether this node's configuration sets the user of this name, and that is in force.</summary>
    bool IsConfigured(string name);

    /// <summary>
    /// Makes a connection that has not logged in the user that its certificate names, or the default user where that
    /// needs no password.
    /// </summary>
    void Admit(ClientSession session);

    /// <summary>Makes or changes a user, on all nodes; answers why that can't be, or null.</summary>
    string? Put(string name, UserRules rules);

    /// <summary>
    /// Deletes a user on all nodes, and closes its connections, that of the one who asks after its reply; answers why
    /// that can't be, or null.
    /// </summary>
    string? Delete(string name, ClientSession asker);

    /// <summary>
    /// Makes the users of all nodes those that were loaded, but for those of the configuration, and for the default
    /// user where it was not: without it anybody would get in. Answers why none is changed, or null.
    /// </summary>
    string? Replace(IReadOnlyDictionary<string, UserRules> loaded, ClientSession asker);

    /// <summary>Records that ACL LOAD or ACL SAVE has made the users and the ACL file equal.</summary>
    void OnFileInForce(UserSource file)
    {
    }

    /// <summary>
    /// The configured default user, if a command has replaced it and this is its password; otherwise null. The program
    /// that embeds the node knows no other password.
    /// </summary>
    User? FindEmbedder(ReadOnlySpan<byte> password) => null;

    /// <summary>How often users were refused something of a kind, since the start.</summary>
    long CountRefusals(RefusalKind kind);

    /// <summary>Forgets <see cref="Log"/>.</summary>
    void ClearLog();

    /// <summary>Notes a login that has failed.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="name">The user that was named.</param>
    void OnLoginFailed(ClientSession session, string name);

    /// <summary>Notes a refusal that a command has made itself, since it depends on more than arguments.</summary>
    void OnRefused(ClientSession session, Refusal refusal);

    /// <summary>What a user may not do of a command while a database is selected; null if it may do all.</summary>
    Refusal? FindRefusal(CommandShape command, RequestArguments arguments, User user, int database);

    /// <summary>Whether a user may run a command that also reads keys it does not name, as SORT BY does.</summary>
    bool MayReadAnyKey(CommandShape command, RequestArguments arguments, User user, int database = 0);

    /// <summary>
    /// Why the user of a connection may not execute a command, as a whole error line with its code; null where it may.
    /// </summary>
    string? RefusalOf(
        CommandShape command, RequestArguments arguments, ClientSession session, CommandOrigin origin);
}
