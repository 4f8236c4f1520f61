using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>A user that was made while nodes ran.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Clock">When it was changed last, as a hybrid clock: of one user the last change wins.</param>
/// <param name="Rules">What it may do, in a language that commands know; empty for one that was deleted.</param>
public sealed record RegisteredUser(string Name, ulong Clock, string Rules)
{
    internal bool IsLibrary => UserRegistry.IsLibrary(Name);

    // Two nodes that see unlike changes of one clock choose the same.
    internal bool IsLaterThan(RegisteredUser other) =>
        Clock != other.Clock ? Clock > other.Clock : string.CompareOrdinal(Rules, other.Rules) > 0;
}

/// <summary>
/// The users that were made while nodes ran. They are no keys: FLUSHALL leaves them, and no client reads them. Of each
/// the last change wins, the same whatever the order in which changes arrive. The cluster's settings travel with them,
/// under names that begin with a space, which no user has, and its function libraries under names that begin with
/// two. Immutable. Its bytes:
/// <code>
///   version     1   1
///   count       2   little-endian like all below
///   entry       clock 8, name 1 + UTF-8, rules 2 + UTF-8; ordered by name
///   library     an entry with code 4 + bytes in place of the rules
/// </code>
/// </summary>
public sealed class UserRegistry
{
    /// <summary>
    /// What all users take at most, so that one message holds them: with one password each, more than a thousand.
    /// </summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>A name is as long as its one byte of length can say.</summary>
    public const int MaxNameBytes = 255;

    /// <summary>Rules of one user; a hundred patterns are fewer.</summary>
    public const int MaxRulesBytes = 16 * 1024;

    /// <summary>The size of all libraries. Every change sends and logs the whole registry.</summary>
    public const int MaxLibraryBytes = 2 << 20;

    /// <summary>No more libraries than deletions are remembered, so that a flush is remembered whole.</summary>
    public const int MaxLibraries = MaxDeleted;

    /// <summary>The length of a library's name, which is stored after its prefix.</summary>
    public const int MaxLibraryNameBytes = MaxNameBytes - 2;

    private const string LibraryPrefix = "  ";

    // Of those that were deleted the last are remembered: a node that was away for longer may bring one back.
    private const int MaxDeleted = 1024;

    private const byte FormatVersion = 1;
    private const int SmallestEntryBytes = 11;
    private const int FewUsersBytes = 1024;
    private const ulong HashSeed = 0x2545f4914f6cdd1d;

    private const ulong MaxClock = HybridClock.Limit - 1;

    /// <summary>Knows no user.</summary>
    public static readonly UserRegistry Empty = new([]);

    private readonly SortedDictionary<string, RegisteredUser> _entries;
    private readonly byte[] _bytes;

    private UserRegistry(IEnumerable<RegisteredUser> entries)
    {
        _entries = new(entries.ToDictionary(static e => e.Name, StringComparer.Ordinal), StringComparer.Ordinal);
        _bytes = Encode();
        Hash = ByteHash.Of(_bytes, HashSeed);
    }

    /// <summary>Equal on two nodes exactly when their users are.</summary>
    public ulong Hash { get; }

    /// <summary>The bytes, as above.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>The users, without those that were deleted, by name.</summary>
    public IEnumerable<RegisteredUser> Users =>
        _entries.Values.Where(static e => e.Rules.Length > 0 && e.Name is not [' ', ..]);

    /// <summary>The settings that have a value.</summary>
    public IEnumerable<(string Name, string Value)> Settings => _entries.Values
        .Where(static e => e is { Name: [' ', not ' ', ..], Rules: ['=', ..] })
        .Select(static e => (e.Name[1..], e.Rules[1..]));

    /// <summary>The function libraries by name. Each character of their code is one byte.</summary>
    public IEnumerable<(string Name, string Code)> Libraries => _entries.Values
        .Where(static e => e.IsLibrary && e.Rules.Length > 0)
        .Select(static e => (e.Name[LibraryPrefix.Length..], e.Rules));

    /// <summary>Whether it has a user or a library, which joining another cluster would discard.</summary>
    internal bool HasContents => Users.Any() || Libraries.Any();

    /// <summary>The part of <see cref="Bytes"/> that libraries take, deleted ones included.</summary>
    internal int LibraryBytes => _entries.Values.Where(static e => e.IsLibrary)
        .Sum(static e => SmallestEntryBytes + sizeof(ushort) + e.Name.Length + e.Rules.Length);

    /// <summary>The name and rules that store a setting; a null value removes it.</summary>
    public static (string Name, string Rules) OfSetting(string name, string? value) =>
        (" " + name, value is null ? "" : "=" + value);

    /// <summary>The value of a setting; null if it has none.</summary>
    public string? FindSetting(string name) => Find(" " + name)?.Rules is ['=', .. var value] ? value : null;

    /// <summary>What is known of a user, deleted or not; null where nothing is.</summary>
    public RegisteredUser? Find(string name) => _entries.GetValueOrDefault(name);

    /// <summary>
    /// What both know: of each user the later change; this same registry where the other adds nothing.
    /// </summary>
    public UserRegistry Merge(UserRegistry other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return other.Hash == Hash ? this : Merge(other._entries.Values);
    }

    /// <summary>With one user made, changed or, with empty rules, deleted.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="rules">Its rules.</param>
    /// <param name="nowMs">Unix milliseconds; the change is later than all that is known of the user in any
    /// case.</param>
    public UserRegistry With(string name, string rules, long nowMs) => Merge([Change(name, rules, nowMs)]);

    /// <summary>With libraries stored or, with empty code, deleted. Their names must be distinct.</summary>
    public UserRegistry WithLibraries(IEnumerable<(string Name, string Code)> changes, long nowMs) =>
        Merge(changes.Select(change => Change(LibraryPrefix + change.Name, change.Code, nowMs)));

    /// <summary>Reads the bytes of a registry.</summary>
    /// <exception cref="FormatException">They are none.</exception>
    public static UserRegistry Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "registry of users");
        var version = from.Byte();
        if (version != FormatVersion)
            throw from.Malformed($"version {version}");
        var entries = new RegisteredUser[from.ShortCount(SmallestEntryBytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            var (clock, name) = (from.UInt64(), from.ShortText());
            entries[i] = clock <= MaxClock
                ? new(name, clock, IsLibrary(name) ? Encoding.Latin1.GetString(from.Block().Span) : from.Text())
                : throw from.Malformed("a change at a time that never comes");
            if (i > 0 && string.CompareOrdinal(name, entries[i - 1].Name) <= 0)
                throw from.Malformed("users out of order");
        }
        from.End();
        return new UserRegistry(entries);
    }

    internal static bool IsLibrary(string name) => name.StartsWith(LibraryPrefix, StringComparison.Ordinal);

    private RegisteredUser Change(string name, string rules, long nowMs)
    {
        var clock = Math.Max((ulong)nowMs << HybridClock.CounterBits, (Find(name)?.Clock ?? 0) + 1);
        return new(name, Math.Min(clock, MaxClock), rules);
    }

    private UserRegistry Merge(IEnumerable<RegisteredUser> others)
    {
        var entries = new Dictionary<string, RegisteredUser>(_entries, StringComparer.Ordinal);
        foreach (var entry in others)
        {
            if (!entries.TryGetValue(entry.Name, out var known) || entry.IsLaterThan(known))
                entries[entry.Name] = entry;
        }
        var deleted = entries.Values.Where(static e => e.Rules.Length == 0)
            .OrderByDescending(static e => e.Clock)
            .ThenBy(static e => e.Name, StringComparer.Ordinal);
        // Counted apart, or deleting libraries could bring a deleted user back.
        var kinds = deleted.GroupBy(static e => e.IsLibrary);
        foreach (var forgotten in kinds.SelectMany(static kind => kind.Skip(MaxDeleted)).ToList())
            entries.Remove(forgotten.Name);
        var merged = new UserRegistry(entries.Values);
        return merged.Hash == Hash ? this : merged;
    }

    private byte[] Encode()
    {
        var to = new ByteWriter(FewUsersBytes);
        to.Byte(FormatVersion);
        to.UInt16(_entries.Count);
        foreach (var entry in _entries.Values)
        {
            to.UInt64(entry.Clock);
            to.ShortText(entry.Name);
            if (entry.IsLibrary)
                to.Block(Encoding.Latin1.GetBytes(entry.Rules));
            else
                to.Text(entry.Rules);
        }
        return to.ToArray();
    }
}

/// <summary>
/// The users that the sender knows: sent to all when one has changed, and to a peer whose status shows that it knows
/// others. If it is lost, the next status shows it again.
/// </summary>
public sealed record UsersUpdate(IncarnationId Replica, UserRegistry Registry) : PeerMessage;
