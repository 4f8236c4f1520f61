using System.Runtime.InteropServices;

namespace KvStore.Core.Storage;

/// <summary>How many keys of a database clients see; expired ones count until they are found.</summary>
[StructLayout(LayoutKind.Auto)]
public record struct DatabaseCounts
{
    /// <summary>The number of the database.</summary>
    public int Database { get; init; }

    /// <summary>Keys of any type: a collection is one, however many members it has.</summary>
    public long Keys { get; set; }

    /// <summary>Those with an expiry.</summary>
    public long Expiring { get; set; }
}
