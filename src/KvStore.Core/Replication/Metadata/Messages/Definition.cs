namespace KvStore.Core.Replication.Messages;

/// <summary>The kinds of definition. The number is stored, as that many spaces before the name.</summary>
public enum DefinitionKind
{
    /// <summary>A user; its text is its ACL rules.</summary>
    User = 0,

    /// <summary>A setting of the whole cluster; its text is "=" and its value, which may be empty.</summary>
    Setting = 1,

    /// <summary>A function library; its text is its code, one character for each byte.</summary>
    Library = 2,

    /// <summary>A search index or an alias of one; its text is opaque here, one character for each byte.</summary>
    Index = 3,
}

/// <summary>The last change of a definition, with its hybrid clock. Empty text is a deletion.</summary>
internal sealed record Definition(DefinitionKind Kind, string Name, ulong Clock, string Text)
{
    public bool IsDeleted => Text.Length == 0;

    // The text breaks ties, so that all nodes choose the same change.
    public bool IsLaterThan(Definition other) =>
        Clock != other.Clock ? Clock > other.Clock : string.CompareOrdinal(Text, other.Text) > 0;
}
