using System.Collections.Immutable;
using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Types;

/// <summary>The types of collections that a table of commands offers.</summary>
internal sealed class CollectionTypes(params ImmutableArray<CollectionType> all)
{
    public ImmutableArray<CollectionType> All => all;

    public CollectionType this[KeyType type]
    {
        get
        {
            foreach (var candidate in all)
            {
                if (candidate.Type == type)
                    return candidate;
            }
            throw new ArgumentOutOfRangeException(nameof(type), type, "No family offers this type of collection.");
        }
    }

    /// <summary>The name that TYPE replies.</summary>
    public ReadOnlySpan<byte> NameOf(KeyType type) => type switch
    {
        KeyType.None => "none"u8,
        KeyType.String or KeyType.Chunks => "string"u8,
        _ => this[type].Name,
    };

    /// <summary>The type of this name, in any case; <see cref="KeyType.None"/> if there is none.</summary>
    public KeyType Find(ReadOnlySpan<byte> name)
    {
        foreach (var candidate in all)
        {
            if (Ascii.EqualsIgnoreCase(candidate.Name, name))
                return candidate.Type;
        }
        return Ascii.EqualsIgnoreCase(NameOf(KeyType.String), name) ? KeyType.String : KeyType.None;
    }
}
