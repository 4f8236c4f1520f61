using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The users, settings, libraries and indexes that were defined at run time: an immutable last-writer-wins map.
/// <code>
///   version     1   1
///   count       2   little-endian like all below
///   definition  clock 8, stored name 1 + UTF-8, text 2 + UTF-8; ordered by stored name
///   library     a definition whose text is 4 + bytes
///   index       likewise, from protocol 16 on
/// </code>
/// A stored name is the name after the spaces of its <see cref="DefinitionKind"/>.
/// </summary>
public sealed class DefinitionSet
{
    /// <summary>The size of all users and settings, which must fit in one message: over a thousand users.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>The size of a stored name, whose length is one byte.</summary>
    public const int MaxNameBytes = 255;

    /// <summary>The size of a user's rules or a setting's value; enough for a hundred patterns.</summary>
    public const int MaxTextBytes = 16 * 1024;

    /// <summary>The size of all libraries. Every change sends and logs the whole set.</summary>
    public const int MaxLibraryBytes = 2 << 20;

    /// <summary>No more libraries than deletions are remembered, so that a flush is remembered whole.</summary>
    public const int MaxLibraries = MaxDeleted;

    /// <summary>The size of a library's name.</summary>
    public const int MaxLibraryNameBytes = MaxNameBytes - (int)DefinitionKind.Library;

    /// <summary>The size of all indexes and aliases: a kilobyte for each.</summary>
    public const int MaxIndexBytes = 1 << 20;

    /// <summary>The number of indexes and aliases, for the same reason as <see cref="MaxLibraries"/>.</summary>
    public const int MaxIndexes = MaxDeleted;

    // Only the latest deletions are remembered. A node that has missed more may bring a definition back.
    private const int MaxDeleted = 1024;

    private const byte FormatVersion = 1;
    private const int SmallestDefinitionBytes = 11;
    private const int InitialBytes = 1024;
    private const ulong HashSeed = 0x2545f4914f6cdd1d;
    private const ulong MaxClock = HybridClock.Limit - 1;

    /// <summary>The set without definitions.</summary>
    public static readonly DefinitionSet Empty = new(new(StringComparer.Ordinal));

    private readonly SortedDictionary<string, Definition> _byStoredName;

    private DefinitionSet(SortedDictionary<string, Definition> byStoredName)
    {
        _byStoredName = byStoredName;
        Bytes = Encode();
        Hash = ByteHash.Of(Bytes.Span, HashSeed);
        HasIndexes = Indexes.Any();
        SinceProtocol = BytesOf(DefinitionKind.Index) > 0 ? ProtocolVersion.LastingFaults : null;
    }

    /// <summary>The hash of <see cref="Bytes"/>, by which nodes compare their sets.</summary>
    public ulong Hash { get; }

    /// <summary>The encoded set.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The users, ordered by name.</summary>
    public IEnumerable<(string Name, string Rules)> Users => Live(DefinitionKind.User);

    /// <summary>The settings that have a value, ordered by name.</summary>
    public IEnumerable<(string Name, string Value)> Settings =>
        Live(DefinitionKind.Setting).Select(static setting => (setting.Name, setting.Text[1..]));

    /// <summary>The function libraries, ordered by name.</summary>
    public IEnumerable<(string Name, string Code)> Libraries => Live(DefinitionKind.Library);

    /// <summary>The search indexes and their aliases, ordered by name.</summary>
    public IEnumerable<(string Name, string Text)> Indexes => Live(DefinitionKind.Index);

    /// <summary>Whether there are any <see cref="Indexes"/>, in constant time.</summary>
    public bool HasIndexes { get; }

    /// <summary>Whether it has a user, library or index, which joining another cluster would discard.</summary>
    internal bool HasContents => Users.Any() || HasBackupContents;

    /// <summary>Whether it has a library or index, which every backup includes.</summary>
    internal bool HasBackupContents => Libraries.Any() || HasIndexes;

    /// <summary>The protocol that a node needs to read it; null if any will do.</summary>
    internal byte? SinceProtocol { get; }

    /// <summary>The value of a setting; null if it has none.</summary>
    public string? FindSetting(string name) =>
        Find(DefinitionKind.Setting, name)?.Text is ['=', .. var value] ? value : null;

    /// <summary>The later change of each definition; this instance if the other set adds nothing.</summary>
    public DefinitionSet Merge(DefinitionSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return other.Hash == Hash ? this : Merge(other._byStoredName.Values);
    }

    /// <summary>Applies changes with distinct names. They win even if the clock was set back.</summary>
    public DefinitionSet With(
        DefinitionKind kind, long nowMs, params IEnumerable<(string Name, string Text)> changes) =>
        Merge(changes.Select(change => Change(kind, change.Name, change.Text, nowMs)));

    /// <summary>Reads an encoded set.</summary>
    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static DefinitionSet Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "registry of users");
        var version = from.Byte();
        if (version != FormatVersion)
            throw from.Malformed($"version {version}");
        var definitions = new SortedDictionary<string, Definition>(StringComparer.Ordinal);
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
            definitions.Add(storedName, new(kind, storedName[(int)kind..], clock, text));
            previous = storedName;
        }
        from.End();
        return new DefinitionSet(definitions);
    }

    /// <summary>The definitions and deletions whose text differs from that in an earlier set.</summary>
    internal DefinitionSet ChangesSince(DefinitionSet earlier) =>
        Empty.Merge(_byStoredName.Values.Where(d => d.Text != (earlier.Find(d.Kind, d.Name)?.Text ?? "")));

    /// <summary>The set without its deletions of indexes and aliases.</summary>
    internal DefinitionSet WithoutIndexDrops() =>
        Empty.Merge(_byStoredName.Values.Where(static d => d is not { Kind: DefinitionKind.Index, IsDeleted: true }));

    /// <summary>The last change of a name, which may be its deletion; null if none is remembered.</summary>
    internal Definition? Find(DefinitionKind kind, string name) =>
        _byStoredName.GetValueOrDefault(StoredName(kind, name));

    /// <summary>The part of <see cref="Bytes"/> that libraries or indexes take, deleted ones included.</summary>
    internal int BytesOf(DefinitionKind kind) => _byStoredName.Where(pair => pair.Value.Kind == kind).Sum(static pair =>
        SmallestDefinitionBytes + sizeof(ushort) + Encoding.UTF8.GetByteCount(pair.Key) + pair.Value.Text.Length);

    internal IEnumerable<(string Name, string Text)> Live(DefinitionKind kind) =>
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
        var definitions = new SortedDictionary<string, Definition>(_byStoredName, StringComparer.Ordinal);
        foreach (var change in changes)
        {
            var storedName = StoredName(change.Kind, change.Name);
            if (!definitions.TryGetValue(storedName, out var known) || change.IsLaterThan(known))
                definitions[storedName] = change;
        }
        // The sort is stable, so equal clocks stay in the order of their stored names.
        var deleted = definitions.Values.Where(static d => d.IsDeleted).OrderByDescending(static d => d.Clock);
        // Counted apart, or deleting libraries or indexes could bring a deleted user back.
        var groups = deleted.GroupBy(static d => IsBinary(d.Kind) ? d.Kind : DefinitionKind.User);
        foreach (var forgotten in groups.SelectMany(static group => group.Skip(MaxDeleted)).ToList())
            definitions.Remove(StoredName(forgotten.Kind, forgotten.Name));
        var merged = new DefinitionSet(definitions);
        return merged.Hash == Hash ? this : merged;
    }

    private byte[] Encode()
    {
        var to = new ByteWriter(InitialBytes);
        to.Byte(FormatVersion);
        to.UInt16(_byStoredName.Count);
        foreach (var (storedName, definition) in _byStoredName)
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
/// The sender's definitions. It is broadcast after a change, and sent to a peer whose status has another hash. If it is
/// lost, the next status causes another.
/// </summary>
public sealed record UsersUpdate(IncarnationId Replica, DefinitionSet Definitions) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => Definitions.SinceProtocol ?? base.SinceProtocol;
}
