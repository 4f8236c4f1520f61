using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Users;

/// <content>How the configured default user and the ACL file relate to the stored users.</content>
public sealed partial class UserAccounts
{
    private ConfiguredDefault _default;

    // The definitions for which the configured default user is recorded; null while the node loads.
    private DefinitionSet? _recorded;

    /// <summary>The lines of the configured default user, by which it is recognized after a restart.</summary>
    public UserSource? DefaultSource
    {
        get;
        init
        {
            field = value;
            if (value is null)
                return;
            _default = new(_store, value);
            Refresh();
        }
    }

    /// <summary>The versions of the ACL file; null without one.</summary>
    public UsersFileHistory? FileHistory { get; init; }

    /// <summary>Whether the stored default user applies instead of the configured one.</summary>
    public bool IsDefaultReplaced { get; private set; }

    /// <summary>Whether it does, and is not known to have the same passwords and permissions.</summary>
    public bool IsConfiguredDefaultOutdated =>
        IsDefaultReplaced && !AreKnownToBeEqual(_configured[User.Default], _users[User.Default].Rules);

    /// <summary>Records the configured default user, once the node has the definitions of its peers.</summary>
    public void AfterMessage(bool isServing)
    {
        if (!_default.Exists)
            return;
        if (!isServing)
        {
            _recorded = null;
            _default.Reset();
            return;
        }
        if (ReferenceEquals(_recorded, _store.Current) || (_recorded is null && !_store.MatchesPeers))
            return;
        _default.Record();
        _recorded = _store.Current;
    }

    /// <inheritdoc/>
    public User? FindEmbedder(ReadOnlySpan<byte> password)
    {
        if (!IsDefaultReplaced)
            return null;
        var configured = new User(User.Default, _configured[User.Default]);
        return configured.Accepts(password) == true ? configured : null;
    }

    /// <inheritdoc/>
    public void OnFileInForce(UserSource file) => FileHistory?.Apply(file, []);

    // Each hash has its own salt, so the texts of equal passwords differ.
    private static bool AreKnownToBeEqual(UserRules one, UserRules other) =>
        one.Credentials.Count == other.Credentials.Count
        && one.Credentials.All(credential => other.Credentials.Any(credential.IsKnownToEqual))
        && $"{one with { Credentials = other.Credentials }}" == $"{other}";

    private string? PutDefault(UserRules rules)
    {
        if (rules.IsOpen && ProtectedDefault is not null)
            return "ERR the default user must need a login while other machines can connect (kv.protected-mode)";
        return _store.PutUsers([(User.Default, rules.ToString())], _default.NotesOfChange());
    }

    private void ChooseDefault()
    {
        var wasReplaced = IsDefaultReplaced;
        IsDefaultReplaced = _default.IsReplaced && _store.Current.HasChangedUser(User.Default);
        if (IsDefaultReplaced == wasReplaced)
            return;
        var user = _users[User.Default];
        if (!IsDefaultReplaced)
            user.Change(_configured[User.Default]);
        // A node that loads has accepted the configured password before it knew that this was changed.
        if (_server.Loading || _store.IsReplacing)
            Disconnect(user);
    }
}
