namespace KvStore.Core.Storage;

/// <summary>
/// The type of a key. Every type after <see cref="String"/> is a collection: each of its members is an entry of its
/// own. The numbers are stored as part of each member's <see cref="StorageKey"/>, so they never change, and a new type
/// takes the next one, up to 16.
/// </summary>
public enum KeyType : byte
{
    /// <summary>The key does not exist.</summary>
    None = 0,

    /// <summary>A byte string, which is the value of the key's own entry.</summary>
    String = 1,

    /// <summary>A hash: a member's name is the field.</summary>
    Hash = 2,
}

/// <summary>Questions about a <see cref="KeyType"/>.</summary>
public static class KeyTypes
{
    private static readonly KeyType Last = Enum.GetValues<KeyType>()[^1];

    /// <summary>Whether this is a known type whose keys have members.</summary>
    public static bool IsCollection(this KeyType type) => type > KeyType.String && type <= Last;
}
