using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core.Replication;
using KvStore.Node.Reporting;
using KvStore.Serving.Users;

namespace KvStore.Node.Services;

/// <summary>
/// Applies the ACL file at a start. Its users guard the node while the database's are unknown, and are stored only if
/// this node founds a database. An existing database is only compared with it. Used on the store's turn.
/// </summary>
internal sealed class InitialUsers
{
    private readonly UsersFile _file;
    private readonly UserAccounts _accounts;
    private readonly Replica _replica;
    private readonly OperatorLog _log;
    private readonly IReadOnlyList<string> _lines = [];
    private readonly (string Name, string Rules)[] _users = [];

    // Why the file is unusable. That stops only a node that would found a database without it.
    private readonly string? _problem;
    private readonly bool _isMissing;
    private bool _wasServing;

    public InitialUsers(UsersFile file, UserAccounts accounts, Replica replica, OperatorLog log)
    {
        (_file, _accounts, _replica, _log) = (file, accounts, replica, log);
        try
        {
            _lines = file.Read();
            _users = [.. ConfiguredUsers.ReadFile(StoreCommands.Table, _lines).Select(u => (u.Key, $"{u.Value}"))];
            _problem = replica.Definitions.SetInitialUsers(_users);
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            _isMissing = true;
            log.UsersNotLoaded(file.Name, "it does not exist; ACL SAVE creates it");
            return;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            (_problem, _users) = (error.Message, [(User.Default, $"{UserRules.None}")]);
        }
        accounts.Presume(_users);
        if (_problem is not null)
        {
            replica.Definitions.FoundingError =
                new NodeSettingsException($"cannot create a database with the users of {file.Name}: {_problem}");
        }
    }

    /// <summary>Once the node serves, lets the database's users apply, and warns if the file differs.</summary>
    public void AfterMessage()
    {
        var isServing = _replica.Ready && !_replica.Definitions.AwaitsFirst;
        (var hasBegun, _wasServing) = (isServing && !_wasServing, isServing);
        if (!hasBegun || _isMissing)
            return;
        _accounts.Presume([]);
        if (_problem is not null)
            _log.UsersNotLoaded(_file.Name, _problem);
        else if (!_replica.Definitions.Current.Users.ToHashSet().SetEquals(_users))
            _ = CompareAsync(_accounts.All.ToDictionary(u => u.Name, u => u.Rules, StringComparer.Ordinal));
    }

    // Hashes are salted, so each password has to be verified, which takes too long for the store's turn.
    private async Task CompareAsync(Dictionary<string, UserRules> present)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var wanted = ConfiguredUsers.ReadFile(StoreCommands.Table, _lines, present);
        // These are the users that ACL LOAD would change.
        var names = wanted.Keys.Union(present.Keys.Where(static name => name != User.Default), StringComparer.Ordinal)
            .Where(name => !_accounts.IsConfigured(name)
                && $"{wanted.GetValueOrDefault(name)}" != $"{present.GetValueOrDefault(name)}")
            .ToList();
        if (names.Count > 0)
            _log.UsersDiffer(_file.Name, names);
    }
}
