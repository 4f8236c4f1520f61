using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The users, settings, libraries and indexes that were defined at run time: an immutable last-writer-wins map.
/// <code>
///   version     1   1, or 2 if the set is split
///   count       2   little-endian like all below
///   definition  clock 8, stored name 1 + UTF-8, text 2 + UTF-8; ordered by stored name
///   library     a definition whose text is 4 + bytes
///   index       likewise; only in version 1
/// </code>
/// A stored name is the name after the spaces of its <see cref="DefinitionKind"/>.
/// </summary>
/// <remarks>
/// These bytes are the set's head, which is logged and sent whole. A split set has its indexes outside the head, so
/// that they are logged and sent one by one. A set that is merged with a split one is split.
/// </remarks>
public sealed class DefinitionSet
{
    /// <summary>The size of all users and settings, which must fit in one message: over a thousand users.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>The size of a stored name, whose length is one byte.</summary>
    public const int MaxNameBytes = 255;

    /// <summary>The size of a user's rules or a setting's value; enough for a hundred patterns.</summary>
    public const int MaxTextBytes = 16 * 1024;

    /// <summary>The size of all libraries. Every change sends and logs them all.</summary>
    public const int MaxLibraryBytes = 2 << 20;

    /// <summary>No more libraries than deletions are remembered, so that a flush is remembered whole.</summary>
    public const int MaxLibraries = MaxDeleted;

    /// <summary>The size of a library's name.</summary>
    public const int MaxLibraryNameBytes = MaxNameBytes - (int)DefinitionKind.Library;

    /// <summary>The size of one index, and of all indexes and aliases in a set that is not split.</summary>
    public const int MaxIndexBytes = 1 << 20;

    /// <summary>The size of all indexes and aliases, which a backup reads in one reply.</summary>
    public const int MaxTotalIndexBytes = 128 << 20;

    /// <summary>The number of indexes and aliases. As many deletions are remembered, and so a whole flush.</summary>
    public const int MaxIndexes = 200_000;

    /// <summary><see cref="MaxIndexes"/> for a set that is not split.</summary>
    public const int MaxUnsplitIndexes = MaxDeleted;

    /// <summary>Begins the name of a setting that is a note: a fact about users.</summary>
    internal const string NotePrefix = "#";

    // Only the latest deletions are remembered. A node that has missed more may bring a definition back.
    private const int MaxDeleted = 1024;

    private const byte FormatVersion = 1;
    private const byte SplitVersion = 2;
    private const int SmallestDefinitionBytes = 11;
    private const int InitialBytes = 1024;
    private const ulong HashSeed = 0x2545f4914f6cdd1d;
    private const ulong MaxClock = HybridClock.Limit - 1;

    /// <summary>The set without definitions.</summary>
    public static readonly DefinitionSet Empty = new(new(StringComparer.Ordinal), IndexTree.Empty, isSplit: false);

    // All but the indexes.
    private readonly SortedDictionary<string, Definition> _byStoredName;
    private readonly ulong _headHash;

    private DefinitionSet(SortedDictionary<string, Definition> byStoredName, IndexTree indexes, bool isSplit)
    {
        (_byStoredName, IndexTree, IsSplit) = (byStoredName, indexes, isSplit);
        Bytes = Encode();
        _headHash = ByteHash.Of(Bytes.Span, HashSeed);
    }

    private DefinitionSet(DefinitionSet split, IndexTree indexes)
    {
        (_byStoredName, Bytes, _headHash) = (split._byStoredName, split.Bytes, split._headHash);
        (IndexTree, IsSplit) = (indexes, true);
    }

    /// <summary>The hash by which nodes compare their sets.</summary>
    public ulong Hash => IsSplit ? unchecked(_headHash + IndexTree.Hash) : _headHash;

    /// <summary>The encoded head.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The indexes and aliases, with their deletions.</summary>
    public IndexTree IndexTree { get; }

    /// <summary>The users, ordered by name.</summary>
    public IEnumerable<(string Name, string Rules)> Users => Live(DefinitionKind.User);

    /// <summary>The settings that have a value, ordered by name.</summary>
    public IEnumerable<(string Name, string Value)> Settings => Live(DefinitionKind.Setting)
        .Where(static setting => !setting.Name.StartsWith(NotePrefix, StringComparison.Ordinal))
        .Select(static setting => (setting.Name, setting.Text[1..]));

    /// <summary>The function libraries, ordered by name.</summary>
    public IEnumerable<(string Name, string Code)> Libraries => Live(DefinitionKind.Library);

    /// <summary>The search indexes and their aliases, ordered by name.</summary>
    public IEnumerable<(string Name, string Text)> Indexes => IndexTree.Live;

    /// <summary>Whether there are any <see cref="Indexes"/>, in constant time.</summary>
    public bool HasIndexes => IndexTree.LiveCount > 0;

    internal bool IsSplit { get; }

    /// <summary>The definitions that <see cref="Bytes"/> contains.</summary>
    internal DefinitionSet Head => IsSplit ? WithIndexes(IndexTree.Empty) : this;

    /// <summary>Whether it has a user, library or index, which joining another cluster would discard.</summary>
    /// <remarks>Initial users do not count, since their file still has them.</remarks>
    internal bool HasContents => HasBackupContents
        || _byStoredName.Values.Any(static d => d is { Kind: DefinitionKind.User, IsDeleted: false, Clock: > 0 });

    /// <summary>Whether it has a library or index, which every backup includes.</summary>
    internal bool HasBackupContents => Libraries.Any() || HasIndexes;

    /// <summary>The text of an index or alias; empty if there is none.</summary>
    public string FindIndex(string name) => IndexTree.Find(name)?.Text ?? "";

    /// <summary>The indexes and aliases that may differ in another set, at a cost in proportion to them.</summary>
    public IEnumerable<string> IndexesChangedSince(DefinitionSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return IndexTree.Except(other.IndexTree).Concat(other.IndexTree.Except(IndexTree))
            .Where(static entry => !entry.IsDeleted).Select(static entry => entry.Name)
            .Distinct(StringComparer.Ordinal);
    }

    /// <summary>The split form of this set.</summary>
    public DefinitionSet Split() => IsSplit ? this : new(_byStoredName, IndexTree, isSplit: true);

    /// <summary>The value of a setting; null if it has none.</summary>
    public string? FindSetting(string name) =>
        Find(DefinitionKind.Setting, name)?.Text is ['=', .. var value] ? value : null;

    /// <summary>The value of a note; null if it has none.</summary>
    public string? FindNote(string name) => FindSetting(NotePrefix + name);

    /// <summary>The notes whose names have a prefix, without that prefix.</summary>
    public IEnumerable<(string Name, string Value)> FindNotes(string prefix) => Live(DefinitionKind.Setting)
        .Where(note => note.Name.StartsWith(NotePrefix + prefix, StringComparison.Ordinal))
        .Select(note => (note.Name[(NotePrefix + prefix).Length..], note.Text[1..]));

    /// <summary>Whether a user was created, changed or deleted after the database was founded.</summary>
    public bool HasChangedUser(string name) => Find(DefinitionKind.User, name) is { Clock: > 0 };

    /// <summary>The later change of each definition; this instance if the other set adds nothing.</summary>
    public DefinitionSet Merge(DefinitionSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return other.Hash == Hash ? this
            : (other.IsSplit ? Split() : this).Merge(other._byStoredName.Values).Merge(other.IndexTree);
    }

    /// <summary>Applies changes with distinct names. They win even if the clock was set back.</summary>
    public DefinitionSet With(
        DefinitionKind kind, long nowMs, params IEnumerable<(string Name, string Text)> changes)
    {
        var definitions = changes.Select(change => Change(kind, change.Name, change.Text, nowMs));
        return kind == DefinitionKind.Index
            ? Merge(IndexTree.Of(definitions.Select(static definition => new IndexEntry(definition))))
            : Merge(definitions);
    }

    /// <summary>Reads an encoded head.</summary>
    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static DefinitionSet Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "registry of users");
        var version = from.Byte();
        if (version is not (FormatVersion or SplitVersion))
            throw from.Malformed($"version {version}");
        var definitions = new SortedDictionary<string, Definition>(StringComparer.Ordinal);
        var indexes = new List<IndexEntry>();
        string? previous = null;
        for (var left = from.ShortCount(SmallestDefinitionBytes); left > 0; left--)
        {
            var (clock, storedName) = (from.UInt64(), from.ShortText());
            if (clock > MaxClock)
                throw from.Malformed("a change at a time that never comes");
            var kind = KindOf(storedName);
            var text = IsBinary(kind) ? Encoding.Latin1.GetString(from.Block().Span) : from.Text();
            if (string.CompareOrdinal(storedName, previous) <= 0)
                throw from.Malformed("users out of order");
            var definition = new Definition(kind, storedName[(int)kind..], clock, text);
            if (kind != DefinitionKind.Index)
                definitions.Add(storedName, definition);
            else
                indexes.Add(version == FormatVersion ? new(definition) : throw from.Malformed("an index in the head"));
            previous = storedName;
        }
        from.End();
        return new(definitions, IndexTree.Of(indexes), isSplit: version == SplitVersion);
    }

    /// <summary>The definitions and deletions whose text differs from that in an earlier set.</summary>
    internal DefinitionSet ChangesSince(DefinitionSet earlier)
    {
        var indexes = IndexTree.Of(IndexTree.Except(earlier.IndexTree).Where(entry => Differs(entry.Definition)));
        return (IsSplit ? Empty.Split() : Empty).Merge(_byStoredName.Values.Where(Differs)).Merge(indexes);

        bool Differs(Definition d) => d.Text != (earlier.Find(d.Kind, d.Name)?.Text ?? "");
    }

    /// <summary>Adds users at clock 0, so that every change wins over them.</summary>
    internal DefinitionSet WithInitialUsers(IEnumerable<(string Name, string Rules)> users) =>
        Merge(users.Select(static user => new Definition(DefinitionKind.User, user.Name, Clock: 0, user.Rules)));

    internal bool HasSameHead(DefinitionSet other) => _headHash == other._headHash;

    /// <summary>Takes another head. A split one leaves the indexes as they are.</summary>
    internal DefinitionSet WithHead(DefinitionSet head) => head.IsSplit ? head.WithIndexes(IndexTree) : head;

    internal DefinitionSet WithIndexes(IndexTree indexes)
    {
        indexes = indexes.Trim(IsSplit ? MaxIndexes : MaxUnsplitIndexes);
        return indexes.Hash == IndexTree.Hash ? this
            : IsSplit ? new(this, indexes)
            : new(_byStoredName, indexes, isSplit: false);
    }

    internal DefinitionSet Merge(IndexTree indexes) => WithIndexes(IndexTree.Merge(indexes));

    /// <summary>The set without its deletions of indexes and aliases.</summary>
    internal DefinitionSet WithoutIndexDrops() => WithIndexes(IndexTree.WithoutDeletions());

    /// <summary>The last change of a name, which may be its deletion; null if none is remembered.</summary>
    internal Definition? Find(DefinitionKind kind, string name) =>
        kind == DefinitionKind.Index ? IndexTree.Find(name) : _byStoredName.GetValueOrDefault(StoredName(kind, name));

    /// <summary>The part of <see cref="Bytes"/> that libraries or indexes take, deleted ones included.</summary>
    internal int BytesOf(DefinitionKind kind) => InHead().Where(pair => pair.Value.Kind == kind).Sum(static pair =>
        SmallestDefinitionBytes + sizeof(ushort) + Encoding.UTF8.GetByteCount(pair.Key) + pair.Value.Text.Length);

    internal int CountOf(DefinitionKind kind) =>
        kind == DefinitionKind.Index ? IndexTree.LiveCount : Live(kind).Count();

    private IEnumerable<(string Name, string Text)> Live(DefinitionKind kind) =>
        _byStoredName.Values.Where(d => d.Kind == kind && !d.IsDeleted).Select(static d => (d.Name, d.Text));

    private static bool IsBinary(DefinitionKind kind) => kind is DefinitionKind.Library or DefinitionKind.Index;

    private static string StoredName(DefinitionKind kind, string name) => new string(' ', (int)kind) + name;

    private static DefinitionKind KindOf(string storedName) => storedName switch
    {
        [' ', ' ', ' ', ..] => DefinitionKind.Index,
        [' ', ' ', ..] => DefinitionKind.Library,
        [' ', ..] => DefinitionKind.Setting,
        _ => DefinitionKind.User,
    };

    private Definition Change(DefinitionKind kind, string name, string text, long nowMs)
    {
        var clock = Math.Max((ulong)nowMs << HybridClock.CounterBits, (Find(kind, name)?.Clock ?? 0) + 1);
        return new(kind, name, Math.Min(clock, MaxClock), text);
    }

    private DefinitionSet Merge(IEnumerable<Definition> changes)
    {
        SortedDictionary<string, Definition>? definitions = null;
        foreach (var change in changes)
        {
            var storedName = StoredName(change.Kind, change.Name);
            if (!(definitions ?? _byStoredName).TryGetValue(storedName, out var known) || change.IsLaterThan(known))
                (definitions ??= new(_byStoredName, StringComparer.Ordinal))[storedName] = change;
        }
        if (definitions is null)
            return this;
        // The sort is stable, so equal clocks stay in the order of their stored names.
        var deleted = definitions.Values.Where(static d => d.IsDeleted).OrderByDescending(static d => d.Clock);
        // Counted apart, or deleting libraries could bring a deleted user back.
        var groups = deleted.GroupBy(static d => IsBinary(d.Kind) ? d.Kind : DefinitionKind.User);
        foreach (var forgotten in groups.SelectMany(static group => group.Skip(MaxDeleted)).ToList())
            definitions.Remove(StoredName(forgotten.Kind, forgotten.Name));
        var merged = new DefinitionSet(definitions, IndexTree, IsSplit);
        return merged.Hash == Hash ? this : merged;
    }

    private IEnumerable<KeyValuePair<string, Definition>> InHead() => IsSplit ? _byStoredName : IndexTree.Entries
        .Select(static entry => KeyValuePair.Create(StoredName(DefinitionKind.Index, entry.Name), entry.Definition))
        .Concat(_byStoredName);

    private byte[] Encode()
    {
        var definitions = InHead().OrderBy(static pair => pair.Key, StringComparer.Ordinal).ToList();
        var to = new ByteWriter(InitialBytes);
        to.Byte(IsSplit ? SplitVersion : FormatVersion);
        to.UInt16(definitions.Count);
        foreach (var (storedName, definition) in definitions)
        {
            to.UInt64(definition.Clock);
            to.ShortText(storedName);
            if (IsBinary(definition.Kind))
                to.Block(Encoding.Latin1.GetBytes(definition.Text));
            else
                to.Text(definition.Text);
        }
        return to.ToArray();
    }
}

/// <summary>
/// The head of the sender's definitions. It is broadcast after a change, and sent to a peer whose status has another
/// hash. If it is lost, the next status causes another.
/// </summary>
public sealed record UsersUpdate(IncarnationId Replica, DefinitionSet Definitions) : PeerMessage;
