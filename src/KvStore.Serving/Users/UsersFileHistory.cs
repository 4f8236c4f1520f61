using KvStore.Commands.Users;
using KvStore.Core.Replication.Metadata;

namespace KvStore.Serving.Users;

/// <summary>What a node's start does with its ACL file.</summary>
public enum UsersFileStep
{
    /// <summary>The database has had this version, and may have changed since.</summary>
    Keep,

    /// <summary>The file has changed, so its users replace the stored ones.</summary>
    Apply,

    /// <summary>Nothing tells whether it has changed, so it replaces only the users that no command changed.</summary>
    Adopt,

    /// <summary>The node brings a file to a database that has never used one.</summary>
    Ignore,
}

/// <summary>
/// The versions of the ACL file that the database has applied, so that each applies once, whichever node brings it.
/// <code>
///   file FINGERPRINT    the version's number, which rises each time one applies; 0 if it applied only in part
///   file-at REPLICA     the number and the fingerprint of the version that a data folder last had
///   file-users PART     the names in the last version
/// </code>
/// </summary>
/// <remarks>Used on the store's turn.</remarks>
/// <param name="store">The definitions, whose notes these are.</param>
/// <param name="replica">Names this node's data folder; null without one.</param>
public sealed class UsersFileHistory(Definitions store, string? replica)
{
    private const string VersionNote = "file ";
    private const string ReplicaNote = "file-at ";
    private const string NamesNote = "file-users ";

    // Of versions, and of replicas: 30 kB in all. A version that is forgotten counts as new.
    private const int MaxNotes = 256;

    // So many names of the greatest length fit in one note.
    private const int NamesPerNote = 64;

    /// <summary>True once this process has recorded a version, which supersedes the one that it started with.</summary>
    public bool HasRecorded { get; private set; }

    /// <summary>The names in the version that was applied last.</summary>
    public IEnumerable<string> Names => store.Current.FindNotes(NamesNote).SelectMany(static n => n.Value.Split(' '));

    private long? Latest => store.Current.FindNotes(VersionNote).Max(static note => (long?)NumberIn(note.Value));

    /// <summary>Whether this version was applied whole, and no other after it.</summary>
    public bool IsLatest(UserSource file) => NumberOf(file) is > 0 and var number && number == Latest;

    /// <summary>Decides about the file that the node started with.</summary>
    /// <param name="file">Its lines.</param>
    /// <param name="isNewNode">True if the node started without data.</param>
    public UsersFileStep Decide(UserSource file, bool isNewNode)
    {
        var number = NumberOf(file);
        if (replica is not null && store.Current.FindNote(ReplicaNote + replica) is { } own)
        {
            var isUnchanged = own.EndsWith(file.Fingerprint, StringComparison.Ordinal);
            // A lower number means that the operator has gone back to an earlier version.
            var wasBroughtByPeer = number > NumberIn(own);
            return isUnchanged || wasBroughtByPeer ? UsersFileStep.Keep : UsersFileStep.Apply;
        }
        if (number is not null)
            return UsersFileStep.Keep;
        if (!isNewNode)
            return UsersFileStep.Adopt;
        if (Latest is not null)
            return UsersFileStep.Apply;
        var hasInitialUsers = store.Current.Users.Any(user => !store.Current.HasChangedUser(user.Name));
        return hasInitialUsers ? UsersFileStep.Adopt : UsersFileStep.Ignore;
    }

    /// <summary>Records that this node has a version that the database knows.</summary>
    public void Keep(UserSource file)
    {
        HasRecorded = true;
        store.PutUsers([], NotesOfReplica(file, NumberOf(file) ?? 0));
    }

    /// <summary>Stores users, and records the version that they are from. Returns null, or an error line.</summary>
    /// <param name="file">The version.</param>
    /// <param name="changes">The users; empty rules delete one.</param>
    /// <param name="isWhole">False if some stored users still differ from the file.</param>
    public string? Apply(UserSource file, IReadOnlyList<(string Name, string Rules)> changes, bool isWhole = true)
    {
        ArgumentNullException.ThrowIfNull(file);
        HasRecorded = true;
        var number = isWhole ? (Latest ?? 0) + 1 : 0;
        var names = isWhole ? file.Names : file.Names.Union(Names, StringComparer.Ordinal);
        return store.PutUsers(
            changes,
            [
                .. Bounded(VersionNote, file.Fingerprint, $"{number}"),
                .. NotesOfReplica(file, number),
                .. NotesOfNames(names),
            ]);
    }

    private static long NumberIn(string value) => long.Parse(value.Split(' ')[0]);

    private long? NumberOf(UserSource file) =>
        store.Current.FindNote(VersionNote + file.Fingerprint) is { } value ? NumberIn(value) : null;

    private IEnumerable<(string Name, string? Value)> NotesOfReplica(UserSource file, long number) =>
        replica is null ? [] : Bounded(ReplicaNote, replica, $"{number} {file.Fingerprint}");

    private IEnumerable<(string Name, string? Value)> NotesOfNames(IEnumerable<string> names)
    {
        var parts = names.Chunk(NamesPerNote).ToList();
        var unused = store.Current.FindNotes(NamesNote).Where(note => NumberIn(note.Name) >= parts.Count);
        return
        [
            .. parts.Select(static (part, index) => ($"{NamesNote}{index}", (string?)string.Join(' ', part))),
            .. unused.Select(static note => (NamesNote + note.Name, (string?)null)),
        ];
    }

    // Sets a note, and removes those of its kind with the lowest numbers to make room.
    private IEnumerable<(string Name, string? Value)> Bounded(string kind, string name, string value)
    {
        if (store.Current.FindNote(kind + name) == value)
            return [];
        var oldest = store.Current.FindNotes(kind)
            .Where(note => note.Name != name)
            .OrderByDescending(static note => NumberIn(note.Value))
            .Skip(MaxNotes - 1);
        return [(kind + name, value), .. oldest.Select(note => (kind + note.Name, (string?)null))];
    }
}
