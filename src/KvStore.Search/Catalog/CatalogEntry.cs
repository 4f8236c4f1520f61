using System.Text;
using KvStore.Core.Backup;
using KvStore.Search.Documents;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Catalog;

/// <summary>An index, an alias, or a definition that this build cannot read.</summary>
/// <param name="Text">
/// Its <see cref="StoredCommands"/>: FT.CREATE and each FT.ALTER since, or FT.ALIASADD. So a restore only repeats them.
/// </param>
internal sealed record CatalogEntry(string Text)
{
    public IndexSchema? Schema { get; private init; }

    /// <summary>The index that an alias names.</summary>
    public string? Target { get; private init; }

    /// <summary>The error reply, if it is neither an index nor an alias.</summary>
    public string? Error { get; private init; }

    public static CatalogEntry Parse(string text)
    {
        try
        {
            var commands = StoredCommands.Decode(Encoding.Latin1.GetBytes(text));
            if (commands is [["FT.ALIASADD", _, var target]])
                return new(text) { Target = target };
            var schema = commands.Aggregate((IndexSchema?)null, Apply)!;

            // It checks the paths and the filter.
            _ = new DocumentReader(schema);
            return new(text) { Schema = schema };
        }
        catch (Exception error) when (error is SearchException or FormatException)
        {
            return new(text) { Error = error.Message };
        }
    }

    private static IndexSchema Apply(IndexSchema? schema, string[] command) => (schema, command[0]) switch
    {
        (null, "FT.CREATE") => SchemaParser.Create(command),
        (not null, "FT.ALTER") => SchemaParser.Alter(schema, command),
        _ => throw SearchException.Unsupported(command[0]),
    };
}
