using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views.Health;
using KvStore.Core.Replication;
using KvStore.Node.Reporting;
using KvStore.Serving.Users;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>Connects a node's users to its configuration and its ACL file. Used on the store's turn.</summary>
internal sealed class NodeUsers
{
    private static readonly Concern ReplacedDefault = new(
        UsersFileCheck.Name,
        "a command has changed the user 'default', so the one in kv.clients applies only while the node loads",
        "put the new password in the configuration; this advice ends when the node restarts with it")
    {
        IsAdvice = true,
    };

    private readonly Replica _replica;
    private readonly InitialUsers? _initial;

    public NodeUsers(NodeSettings settings, NodeIdentity identity, Replica replica, IServerInfo server, OperatorLog log)
    {
        _replica = replica;
        var (store, file) = (replica.Definitions, UsersFile.Of(settings));
        var folder = settings.Replica.Durable ? $"{identity.ReplicaId.Value:x}" : null;
        Accounts = new(StoreCommands.Table, settings.Users, store, server)
        {
            LoginFailed = log.LoginFailed,
            ProtectedDefault = settings.ProtectedDefault,
            DefaultSource = settings.Users.ContainsKey(User.Default) ? settings.DefaultSource : null,
            FileHistory = file is null ? null : new(store, folder),
        };
        // Only a data folder that has been used has a replica id of its own.
        var isNewNode = identity.ReplicaId.Value == identity.Incarnation.Value;
        _initial = file is null ? null : new(file, Accounts, store, log) { IsNewNode = isNewNode };
    }

    public UserAccounts Accounts { get; }

    private bool IsServing => _replica.Ready && !_replica.Definitions.AwaitsFirst;

    public void AfterMessage()
    {
        var isServing = IsServing;
        Accounts.AfterMessage(isServing);
        _initial?.AfterMessage(isServing);
    }

    /// <summary>Reports the sources that differ from the users in force. It reads the ACL file.</summary>
    public IEnumerable<Concern> Examine()
    {
        if (!IsServing)
            yield break;
        if (Accounts.IsConfiguredDefaultOutdated)
            yield return ReplacedDefault;
        if (_initial?.Check.Examine() is { } concern)
            yield return concern;
    }
}
