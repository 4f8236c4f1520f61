namespace KvStore.Commands.Execution;

/// <summary>
/// Which values of its keys a command reads, so that the cold ones can be fetched before it runs. A wrong guess only
/// costs time: a value that was not fetched is read while all clients wait.
/// </summary>
internal enum ValueUse
{
    None,
    All,

    /// <summary>Unknown, as for a script. All are fetched if they are few.</summary>
    Some,

    /// <summary>The fields that its arguments name.</summary>
    Fields,

    /// <summary>A string at the byte offset after the key.</summary>
    Offset,

    /// <summary>A string at the bit offset after the key.</summary>
    Bit,

    /// <summary>All, if an option of SET compares or returns the old value.</summary>
    ByOption,

    /// <summary>All, unless it replaces or deletes whole documents.</summary>
    ByPath,

    /// <summary>Those of keys that no argument names. If one is unreadable, a second run does no harm.</summary>
    Unnamed,

    /// <summary>Not declared. The table replaces it with the default of the command's group.</summary>
    OfGroup,
}
