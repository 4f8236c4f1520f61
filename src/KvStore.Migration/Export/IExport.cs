namespace KvStore.Migration.Export;

/// <summary>An export in one format.</summary>
internal interface IExport
{
    /// <summary>The keys that were written.</summary>
    long Keys { get; }

    /// <summary>Sentences about data that is not in the export.</summary>
    IEnumerable<string> Omissions { get; }

    /// <summary>Writes a database. Databases must be written in ascending order.</summary>
    Task WriteAsync(int database, string pattern);

    /// <summary>Writes the end of the file.</summary>
    Task CompleteAsync();
}
