using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>The state of an index.</summary>
public sealed class KvIndexInfo
{
    internal KvIndexInfo(Reply reply)
    {
        Name = Item(reply, "index_name").ToString();
        Fields = [.. Item(reply, "attributes").Items.Select(static field => Item(field, "attribute").ToString())];
        Documents = (long)Item(reply, "num_docs").Value;
        Progress = (double)Item(reply, "percent_indexed").Value;
        Failures = (long)Item(reply, "hash_indexing_failures").Value;
        Details = reply;
    }

    /// <summary>The index's own name, even if an alias was asked for.</summary>
    public string Name { get; }

    /// <summary>The names of its fields.</summary>
    public IReadOnlyList<string> Fields { get; }

    /// <summary>The number of indexed keys.</summary>
    public long Documents { get; }

    /// <summary>The progress of indexing the existing keys, from 0 to 1.</summary>
    public double Progress { get; }

    /// <summary>How often a key could not be indexed, as with text in a numeric field.</summary>
    public long Failures { get; }

    /// <summary>The whole reply of FT.INFO, for <see cref="Reply.Find"/>.</summary>
    public Reply Details { get; }
}
