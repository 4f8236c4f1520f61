using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core.Replication.Metadata;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Users;

/// <summary>
/// The users of this node: those of its configuration, and those that ACL SETUSER has made on any node. Where both have
/// one of a name, the configuration counts, so that who is locked out gets in again by it. The exception is
/// <see cref="ConfiguredDefault"/>. Used on the store's turn.
/// </summary>
public sealed partial class UserAccounts : IUsers
{
    private const string OpenRules = "on nopass ~* &* +@all";

    private const string BackupRules =
        "on ~* +kvdata +kvcluster|on +function|list +acl|list +kvhistory|files +kvhistory|read";

    private readonly CommandTable _table;
    private readonly IReadOnlyDictionary<string, UserRules> _configured;
    private readonly Definitions _store;
    private readonly IServerInfo _server;
    private readonly AccessCheck _check;
    private readonly AccessLog _log = new();
    private readonly long[] _refusals = new long[(int)RefusalKind.Database + 1];
    private readonly SortedDictionary<string, User> _users = new(StringComparer.Ordinal);

    private volatile bool _needsLogin;

    private IReadOnlyList<(string Name, string Rules)> _presumed = [];

    // Who deletes a user, while it does.
    private ClientSession? _asker;

    /// <summary>Creates the users.</summary>
    /// <param name="table">The commands.</param>
    /// <param name="configured">The users of the configuration, by name.</param>
    /// <param name="store">Those that were made while nodes ran.</param>
    /// <param name="server">The connections.</param>
    public UserAccounts(
        CommandTable table,
        IReadOnlyDictionary<string, UserRules> configured,
        Definitions store,
        IServerInfo server)
    {
        ArgumentNullException.ThrowIfNull(configured);
        ArgumentNullException.ThrowIfNull(store);
        (_table, _configured, _store, _server) = (table, configured, store, server);
        _check = new AccessCheck(table);
        _default = new(store, configured.TryGetValue(User.Default, out var own) ? new([own.ToString()]) : null);
        foreach (var (name, rules) in configured)
            _users[name] = new User(name, rules);
        store.Changed += () => Presume(_presumed);
        Refresh();
    }

    /// <summary>Is told of every login that fails: the address, and the user that was named.</summary>
    public Action<string, string>? LoginFailed { get; init; }

    /// <summary>Replaces a default user that needs no login, on a node that must not be open; otherwise null.</summary>
    public UserRules? ProtectedDefault
    {
        get;
        init
        {
            field = value;
            Refresh();
        }
    }

    /// <summary>Whether a client has to log in before it may do anything. Read by any thread.</summary>
    public bool NeedsLogin => _needsLogin;

    /// <inheritdoc/>
    public IReadOnlyList<User> All => [.. _users.Values];

    /// <inheritdoc/>
    public IReadOnlyList<AccessLogEntry> Log => _log.Entries;

    private long NowMs => _server.NowMicroseconds / 1000;

    /// <summary>
    /// Sets the users that apply until the first stored ones arrive, or until the next call. A login as one of them
    /// ends then, unless that user stays exactly the same.
    /// </summary>
    public void Presume(IReadOnlyList<(string Name, string Rules)> users)
    {
        ArgumentNullException.ThrowIfNull(users);
        (var before, _presumed) = (_presumed, _store.Current.Users.Any() ? [] : users);
        Refresh();
        foreach (var (name, text) in before)
        {
            if (!IsConfigured(name) && Find(name) is { } user && user.Rules.ToString() != text)
                Disconnect(user);
        }
    }

    /// <inheritdoc/>
    public User? Find(string name) => _users.GetValueOrDefault(name);

    /// <inheritdoc/>
    public bool IsConfigured(string name) =>
        _configured.ContainsKey(name) && !(IsDefaultReplaced && name == User.Default);

    /// <inheritdoc/>
    public void Admit(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (session.Job != NodeJob.None)
        {
            var (job, rules) = session.Job == NodeJob.Backup ? ("(backup)", BackupRules) : ("(transfer)", OpenRules);
            session.User = new User(job, RuleBuilder.Read(_table, rules, [])) { IsJob = true };
            return;
        }
        // Whom a certificate names is that user or has to log in: to be switched off must not give it more.
        var user = _users.GetValueOrDefault(session.CertificateName is { } name ? User.NameOf(name) : User.Default);
        if (user is { Rules.IsOn: true } && (session.CertificateName is not null || user.Rules.IsOpen))
            session.User = user;
    }

    /// <inheritdoc/>
    public string? Put(string name, UserRules rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        if (name != User.Default && IsConfigured(name))
            return SetInConfiguration(name);
        if ((name == User.Default ? PutDefault(rules) : _store.PutUsers((name, rules.ToString()))) is { } refusal)
            return refusal;
        // The store's text made it without what is known of its passwords.
        _users[name].Change(rules);
        return null;
    }

    /// <inheritdoc/>
    public string? Delete(string name, ClientSession asker)
    {
        if (IsConfigured(name))
            return SetInConfiguration(name);
        return Put([(name, "")], asker);
    }

    /// <inheritdoc/>
    public string? Replace(IReadOnlyDictionary<string, UserRules> loaded, ClientSession asker)
    {
        ArgumentNullException.ThrowIfNull(loaded);
        var deleted = _users.Keys.Where(n => n != User.Default && !IsConfigured(n) && !loaded.ContainsKey(n));
        return Put(
            [
                .. loaded.Where(u => !IsConfigured(u.Key)).Select(static u => (u.Key, u.Value.ToString())),
                .. deleted.Select(static name => (name, "")),
            ],
            asker);
    }

    /// <inheritdoc/>
    public long CountRefusals(RefusalKind kind) => _refusals[(int)kind];

    /// <inheritdoc/>
    public long LogLength
    {
        get => _log.MaxEntries;
        set => _log.MaxEntries = (int)value;
    }

    /// <inheritdoc/>
    public void ClearLog() => _log.Clear();

    /// <inheritdoc/>
    public void OnLoginFailed(ClientSession session, string name)
    {
        ArgumentNullException.ThrowIfNull(session);
        var command = Encoding.ASCII.GetBytes(session.LastCommand?.ToUpperInvariant() ?? "");
        Note(new(RefusalKind.Login, command), session, name, "toplevel");
        LoginFailed?.Invoke(session.Address, name);
    }

    /// <inheritdoc/>
    public void OnRefused(ClientSession session, Refusal refusal)
    {
        ArgumentNullException.ThrowIfNull(session);
        Note(refusal, session, session.User.Name, "toplevel");
    }

    /// <inheritdoc/>
    public Refusal? FindRefusal(CommandShape command, RequestArguments arguments, User user, int database)
    {
        ArgumentNullException.ThrowIfNull(user);
        return _check.Find((CommandSpec)command, arguments, user.Rules, database);
    }

    /// <inheritdoc/>
    public bool MayReadAnyKey(CommandShape command, RequestArguments arguments, User user, int database = 0)
    {
        ArgumentNullException.ThrowIfNull(user);
        return _check.MayReadAnyKey((CommandSpec)command, arguments, user.Rules, database);
    }

    /// <inheritdoc/>
    public string? RefusalOf(
        CommandShape command, RequestArguments arguments, ClientSession session, CommandOrigin origin)
    {
        ArgumentNullException.ThrowIfNull(session);
        var spec = (CommandSpec)command;
        if (session.User == User.Anonymous)
            return spec.Has(CommandFlags.NoAuth) ? null : "NOAUTH Authentication required.";
        var database = session.Transaction?.Database ?? session.Database;
        if (FindRefusal(spec, arguments, session.User, database) is not { } refusal)
            return null;
        var context = origin switch
        {
            CommandOrigin.Transaction => "multi",
            CommandOrigin.Script => "lua",
            _ => session.Transaction is null ? "toplevel" : "multi",
        };
        if (!spec.IsProbe)
            Note(refusal, session, session.User.Name, context);
        return RefusalText.Of(refusal.Kind, spec, origin, session.User.Name);
    }

    private static string SetInConfiguration(string name) =>
        $"ERR user '{name}' is set in this node's configuration (kv.clients), and can only be changed there";

    private void Note(Refusal refusal, ClientSession session, string user, string context)
    {
        _refusals[(int)refusal.Kind]++;
        var client = $"id={session.Id} addr={session.Address} name={session.Name} user={session.User.Name}"
            + $" cmd={session.LastCommand}";
        _log.Add(refusal, context, user, client, NowMs);
    }

    private string? Put(IReadOnlyList<(string Name, string Rules)> changes, ClientSession asker)
    {
        _asker = asker;
        var refusal = _store.PutUsers(changes);
        _asker = null;
        return refusal;
    }

    private void Refresh()
    {
        ChooseDefault();
        var stored = _store.Current.Users.Concat(_presumed)
            .Where(u => !IsConfigured(u.Name))
            .ToDictionary(static u => u.Name, static u => u.Rules, StringComparer.Ordinal);
        if (!_configured.ContainsKey(User.Default))
            stored.TryAdd(User.Default, OpenRules);
        if (ProtectedDefault is not null && stored.TryGetValue(User.Default, out var rules)
            && RuleBuilder.Read(_table, rules, []).IsOpen)
            stored[User.Default] = ProtectedDefault.ToString();
        foreach (var gone in _users.Values.ToList())
        {
            if (_configured.ContainsKey(gone.Name) || stored.ContainsKey(gone.Name))
                continue;
            _users.Remove(gone.Name);
            Disconnect(gone);
        }
        foreach (var (name, text) in stored)
            Set(name, text);
        _needsLogin = !_users[User.Default].Rules.IsOpen;
    }

    private void Set(string name, string text)
    {
        if (!_users.TryGetValue(name, out var user))
        {
            _users[name] = new User(name, RuleBuilder.Read(_table, text, []));
            return;
        }
        if (user.Rules.ToString() == text)
            return;
        var (before, wasOpen) = (user.Rules.AllChannels, user.Rules.IsOpen);
        user.Change(RuleBuilder.Read(_table, text, user.Rules.Credentials));
        // A node that loads has let its clients in before it knew that they need a password.
        if (wasOpen && !user.Rules.IsOpen && (_server.Loading || _store.IsReplacing))
            Disconnect(user);
        // A subscriber is sent messages without asking again.
        var now = user.Rules.AllChannels;
        if (before.Any(b => !now.Any(c => c is [(byte)'*'] || c.AsSpan().SequenceEqual(b))))
            Disconnect(user, onlySubscribers: true);
    }

    private void Disconnect(User user, bool onlySubscribers = false)
    {
        foreach (var client in _server.Clients)
        {
            if (client.User != user || (onlySubscribers && !client.IsSubscribed))
                continue;
            client.Closing = true;
            if (client != _asker)
                _server.Disconnect(client);
        }
    }
}
