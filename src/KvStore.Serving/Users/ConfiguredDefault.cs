using KvStore.Commands.Users;
using KvStore.Core.Replication.Metadata;

namespace KvStore.Serving.Users;

/// <summary>
/// Decides between the default user of this node's configuration and the stored one: the later of the two applies. So
/// a restart does not undo ACL SETUSER, and a new password in the configuration recovers from a lockout.
/// <code>
///   default-changes            the number of commands that have changed the default user
///   default-seen FINGERPRINT   that number when a node first served with this configuration
/// </code>
/// </summary>
/// <remarks>A database has none of these notes until the first such command. Used on the store's turn.</remarks>
/// <param name="store">The definitions.</param>
/// <param name="source">The configured default user; null for none.</param>
internal sealed class ConfiguredDefault(Definitions store, UserSource? source)
{
    private const string ChangesNote = "default-changes";
    private const string SeenNote = "default-seen ";

    // Years of rotations, in 12 kB. A configuration that is forgotten counts as new.
    private const int MaxSeen = 256;

    // Null until the node has the database's notes.
    private long? _changesAtStart;

    public bool Exists => source is not null;

    /// <summary>Whether a command has changed the default user since the database first saw the source.</summary>
    public bool IsReplaced => Exists && Changes > 0 && Changes > (Seen ?? _changesAtStart);

    private long Changes => Number(ChangesNote) ?? 0;

    private long? Seen => Number(SeenNote + source!.Fingerprint);

    /// <summary>Records the source once that matters. Call it while the node serves, after each change.</summary>
    public void Record()
    {
        _changesAtStart ??= Changes;
        if (Changes > 0 && NotesOfSource() is [_, ..] notes)
            store.PutUsers([], notes);
    }

    /// <summary>The node loads, perhaps another database.</summary>
    public void Reset() => _changesAtStart = null;

    /// <summary>The notes to store with a command's change of the default user.</summary>
    public IEnumerable<(string Name, string? Value)> NotesOfChange() =>
        [(ChangesNote, $"{Changes + 1}"), .. NotesOfSource()];

    private (string Name, string? Value)[] NotesOfSource()
    {
        if (source is null || Seen is not null)
            return [];
        var oldest = store.Current.FindNotes(SeenNote)
            .OrderByDescending(static note => long.Parse(note.Value))
            .Skip(MaxSeen - 1);
        return
        [
            (SeenNote + source.Fingerprint, $"{_changesAtStart ?? Changes}"),
            .. oldest.Select(static note => (SeenNote + note.Name, (string?)null)),
        ];
    }

    private long? Number(string note) => store.Current.FindNote(note) is { } text ? long.Parse(text) : null;
}
