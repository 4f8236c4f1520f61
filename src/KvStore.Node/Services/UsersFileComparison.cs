using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;

namespace KvStore.Node.Services;

/// <summary>
/// The users of an ACL file that differ from those in force. Hashes are salted, so each password has to be verified,
/// which takes too long for the store's turn.
/// </summary>
/// <param name="File">The file.</param>
/// <param name="InForce">The users that it was compared with.</param>
/// <param name="Differing">The names in the file whose users are missing or differ.</param>
/// <param name="Error">Why the file is invalid; null if it is valid.</param>
internal sealed record UsersFileComparison(
    UserSource File, IReadOnlyDictionary<string, UserRules> InForce, IReadOnlyList<string> Differing, string? Error)
{
    /// <summary>Compares on another thread. The verdicts of an earlier comparison are reused where they hold.</summary>
    public static async Task<UsersFileComparison> RunAsync(
        UserSource file, IReadOnlyDictionary<string, UserRules> inForce, UsersFileComparison? earlier)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var reusable = earlier is { Error: null } && earlier.File == file ? earlier : null;
        bool IsDecided(string name) => reusable?.HasCompared(name, inForce) == true;
        try
        {
            var lines = file.Lines.Where(line => !IsDecided(UserSource.NameOf(line)));
            var differing = ConfiguredUsers.ReadFile(StoreCommands.Table, lines, inForce)
                .Where(user => $"{user.Value}" != $"{inForce.GetValueOrDefault(user.Key)}")
                .Select(static user => user.Key);
            return new(file, inForce, [.. differing, .. reusable?.Differing.Where(IsDecided) ?? []], Error: null);
        }
        catch (FormatException error)
        {
            return new(file, inForce, [], error.Message);
        }
    }

    /// <summary>Whether a user is still as it was compared.</summary>
    public bool HasCompared(string name, IReadOnlyDictionary<string, UserRules> inForce) =>
        ReferenceEquals(InForce.GetValueOrDefault(name), inForce.GetValueOrDefault(name));
}
