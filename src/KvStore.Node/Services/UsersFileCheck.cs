using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Metadata;
using KvStore.Serving.Users;

namespace KvStore.Node.Services;

/// <summary>
/// Keeps a comparison of the ACL file with the users in force, for the start and for <c>kv doctor</c>. Used on the
/// store's turn.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="atStart">Its lines when the node started.</param>
/// <param name="accounts">The users in force.</param>
/// <param name="store">The stored users.</param>
internal sealed class UsersFileCheck(UsersFile file, UserSource atStart, UserAccounts accounts, Definitions store)
{
    /// <summary>The doctor's name for it.</summary>
    public const string Name = "users";

    private const string Remedy = "run ACL LOAD at this node to apply the file, or ACL SAVE to overwrite it";

    // Enough to recognize the change, in one line.
    private const int MaxNamedUsers = 10;

    private readonly UserSource _atStart = atStart;

    // The lines when they were last read.
    private UserSource _source = atStart;

    // Set by the comparison's thread when it ends.
    private volatile UsersFileComparison? _last;
    private Task _running = Task.CompletedTask;
    private (UserSource Source, DefinitionSet Definitions)? _compared;

    /// <summary>True if the file no longer has the lines that the node started with.</summary>
    public bool HasChanged => !_source.IsLike(_atStart);

    /// <summary>The names that differ, without those that are configured; null while that is being found out.</summary>
    public IReadOnlyList<string>? Differing
    {
        get
        {
            if (_last is not { } last || last.File != _source)
                return null;
            var inForce = InForce();
            return _source.Names.All(name => last.HasCompared(name, inForce)) ? WithRemoved(last.Differing) : null;
        }
    }

    /// <summary>Starts a comparison if the file or the users have changed since the last one.</summary>
    public void Refresh()
    {
        if (!_running.IsCompleted || _compared == (_source, store.Current))
            return;
        _compared = (_source, store.Current);
        if (Differing is null)
            _running = CompareAsync(_source, InForce());
    }

    /// <summary>The users that an earlier file named, that still exist, and that this file lacks.</summary>
    public IEnumerable<string> Removed(UserSource source)
    {
        var stored = store.Current.Users.Select(static user => user.Name).ToList();
        var initial = stored.Where(name => !store.Current.HasChangedUser(name));
        // Without the default user, anybody would get in.
        return accounts.FileHistory!.Names.Concat(initial)
            .Intersect(stored, StringComparer.Ordinal)
            .Except([.. source.Names, User.Default], StringComparer.Ordinal)
            .Where(name => !accounts.IsConfigured(name));
    }

    /// <summary>Reads the file again, and reports if it is not what is in force; null if it is.</summary>
    public Concern? Examine()
    {
        try
        {
            var source = new UserSource(file.Read());
            _source = source.IsLike(_source) ? _source : source;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return new(Name, $"{file.Name} does not exist", "ACL SAVE creates it") { IsAdvice = true };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new(Name, $"{file.Name} cannot be read: {error.Message}", "check the file and its permissions");
        }
        Refresh();
        if (_last is { Error: { } invalid } last && last.File == _source)
            return new(Name, $"{file.Name} is invalid: {invalid}", "correct it, and run ACL LOAD");
        return Describe(Differing);
    }

    private Concern? Describe(IReadOnlyList<string>? differing)
    {
        var wasApplied = accounts.FileHistory!.IsLatest(_source);
        if (differing is null)
            return wasApplied || !HasChanged ? null : new(Name, $"{file.Name} has changed", Remedy);
        if (differing.Count == 0)
            return null;
        var names = string.Join(", ", differing.Take(MaxNamedUsers)) + (differing.Count > MaxNamedUsers ? ", …" : "");
        return wasApplied
            ? new(Name, $"commands have changed users of {file.Name}: {names}", Remedy) { IsAdvice = true }
            : new(Name, $"{file.Name} is not in force for these users: {names}", Remedy);
    }

    private async Task CompareAsync(UserSource source, Dictionary<string, UserRules> inForce) =>
        _last = await UsersFileComparison.RunAsync(source, inForce, _last).ConfigureAwait(false);

    private List<string> WithRemoved(IEnumerable<string> differing) =>
    [
        .. differing.Where(name => !accounts.IsConfigured(name)).Concat(Removed(_source)).Order(StringComparer.Ordinal),
    ];

    private Dictionary<string, UserRules> InForce() =>
        accounts.All.ToDictionary(static user => user.Name, static user => user.Rules, StringComparer.Ordinal);
}
