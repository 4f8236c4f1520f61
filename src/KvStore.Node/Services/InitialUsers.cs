using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core.Replication.Metadata;
using KvStore.Node.Reporting;
using KvStore.Serving.Users;

namespace KvStore.Node.Services;

/// <summary>
/// Applies the ACL file at a start. Its users guard the node while the database's are unknown, and are stored if this
/// node founds a database. For an existing one, <see cref="UsersFileHistory"/> decides. Used on the store's turn.
/// </summary>
internal sealed class InitialUsers
{
    private readonly UsersFile _file;
    private readonly UserAccounts _accounts;
    private readonly Definitions _store;
    private readonly OperatorLog _log;
    private readonly UserSource _source = new([]);
    private readonly (string Name, string Rules)[] _users = [];

    // Why the file is unusable. That stops only a node that would found a database without it.
    private readonly string? _problem;
    private bool _wasServing;
    private bool _isPending;
    private bool _owesWarning;

    public InitialUsers(UsersFile file, UserAccounts accounts, Definitions store, OperatorLog log)
    {
        (_file, _accounts, _store, _log) = (file, accounts, store, log);
        try
        {
            _source = new(file.Read());
            var users = ConfiguredUsers.ReadFile(StoreCommands.Table, _source.Lines);
            _users = [.. users.Select(static user => (user.Key, $"{user.Value}"))];
            _problem = store.SetInitialUsers(_users);
            _source.Prepare();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            var isMissing = error is FileNotFoundException or DirectoryNotFoundException;
            _problem = isMissing ? "it does not exist; an empty file will do" : error.Message;
            _users = [(User.Default, $"{UserRules.None}")];
        }
        Check = new(file, _source, accounts, store);
        _isPending = _owesWarning = _problem is null;
        accounts.Presume(_users);
        if (_problem is not null)
        {
            store.FoundingError =
                new NodeSettingsException($"cannot create a database with the users of {file.Name}: {_problem}");
        }
    }

    /// <summary>True if the node started without data.</summary>
    public required bool IsNewNode { get; init; }

    public UsersFileCheck Check { get; }

    private UsersFileHistory History => _accounts.FileHistory!;

    /// <summary>Once the node serves, applies a changed file, and warns of what still differs.</summary>
    public void AfterMessage(bool isServing)
    {
        (var hasBegun, _wasServing) = (isServing && !_wasServing, isServing);
        if (!isServing)
            return;
        // A peer may have applied this file while the node was away.
        if (_isPending && _store.MatchesPeers)
            _isPending = !History.HasRecorded && !Check.HasChanged && !TryApply();
        if (hasBegun)
            _accounts.Presume([]);
        if (hasBegun && _problem is not null)
            _log.UsersNotLoaded(_file.Name, _problem);
        Check.Refresh();
        if (!_owesWarning || _isPending || Check.Differing is not { } differing)
            return;
        _owesWarning = false;
        if (differing.Count > 0)
            _log.UsersDiffer(_file.Name, differing);
    }

    // False while a comparison is still needed.
    private bool TryApply()
    {
        switch (History.Decide(_source, IsNewNode))
        {
            case UsersFileStep.Keep:
                History.Keep(_source);
                break;
            case UsersFileStep.Apply:
                Store([.. _source.Names, .. Check.Removed(_source)], isWhole: true);
                break;
            case UsersFileStep.Adopt:
                if ((FindDifferingAtOnce() ?? Check.Differing) is not { } differing)
                    return false;
                List<string> unchanged = [.. differing.Where(name => !_store.Current.HasChangedUser(name))];
                Store(unchanged, isWhole: unchanged.Count == differing.Count);
                break;
        }
        return true;
    }

    // A founder has stored these very hashes, and a missing user has none. Null if passwords must be verified.
    private List<string>? FindDifferingAtOnce()
    {
        var stored = _store.Current.Users.ToDictionary(StringComparer.Ordinal);
        var names = _users.Where(user => stored.GetValueOrDefault(user.Name) != user.Rules)
            .Select(static user => user.Name)
            .Where(name => !_accounts.IsConfigured(name))
            .ToList();
        return names.Exists(stored.ContainsKey) ? null : [.. names, .. Check.Removed(_source)];
    }

    // A name that the file lacks is deleted.
    private void Store(IEnumerable<string> names, bool isWhole)
    {
        var wanted = _users.ToDictionary(StringComparer.Ordinal);
        var changes = names.Where(name => !_accounts.IsConfigured(name))
            .Select(name => (name, wanted.GetValueOrDefault(name, "")))
            .ToList();
        if (History.Apply(_source, changes, isWhole) is { } refusal)
            _log.UsersNotLoaded(_file.Name, refusal);
        else if (changes.Count > 0)
            _log.UsersApplied(_file.Name);
    }
}
