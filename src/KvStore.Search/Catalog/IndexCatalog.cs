using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Backup;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Search.Model;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Catalog;

/// <summary>
/// The indexes and aliases in the replica's definitions, and the commands that change them. Both kinds share one set of
/// names. Libraries compare the errors without a code by their text. Used on the store's turn.
/// </summary>
internal sealed class IndexCatalog(Replica replica)
{
    private const int MaxNameBytes = DefinitionSet.MaxNameBytes - (int)DefinitionKind.Index;

    private readonly CatalogEntries _entries = new();

    /// <summary>The indexes by name. The list and each schema stay the same instance while unchanged.</summary>
    public IReadOnlyList<IndexSchema> Schemas
    {
        get
        {
            Follow();
            return _entries.Schemas;
        }
    }

    /// <summary>The index that a query names.</summary>
    /// <exception cref="SearchException">There is no such index, or this build cannot read it.</exception>
    public IndexSchema Resolve(string nameOrAlias)
    {
        Follow();
        // RediSearch has used both phrases, and libraries look for either. Redis.OM needs the capital I.
        var entry = FindIndex(TargetOf(nameOrAlias))
            ?? throw new SearchException($"Unknown Index name: no such index '{Shown(nameOrAlias)}'");
        return entry.Schema ?? throw new SearchException(
            $"ERR this node cannot read the index's definition ({entry.Error}); upgrade it, or drop the index");
    }

    /// <summary>The index that an alias stands for; any other name as it is.</summary>
    public string NameOf(string nameOrAlias)
    {
        Follow();
        return TargetOf(nameOrAlias);
    }

    /// <summary>Answers FT._LIST, or a command that changes a definition.</summary>
    public void Execute(ref CommandContext context)
    {
        Follow();
        try
        {
            if (context.Spec.Name == "ft._list")
                List(in context);
            else if (!context.Session.ExpectedRegion.IsEmpty)
                DropPart.Run(in context);
            else if (context.Spec.Name is "ft.dropindex" or "ft.drop")
                Drop(ref context, ArgumentsOf(in context));
            else
                Put(in context, ChangesOf(in context, ArgumentsOf(in context)));
        }
        catch (SearchException error)
        {
            context.Reply.Error(error.Message);
        }
    }

    /// <summary>Whether an index has been neither changed nor dropped.</summary>
    public bool Has(IndexSchema schema)
    {
        Follow();
        return ReferenceEquals(_entries.Find(schema.Name)?.Schema, schema);
    }

    private static void Put(ref readonly CommandContext context, List<(string Name, string Text)> changes)
    {
        if (IndexChanges.Put(in context, changes) is { } error)
            context.ExceedLimit(error);
        else
            context.Reply.Ok();
    }

    private static string Shown(string word) => word[..Math.Min(word.Length, MaxNameBytes)];

    private static void CheckName(string name)
    {
        if (name is "" or [' ', ..] || Encoding.UTF8.GetByteCount(name) > MaxNameBytes)
        {
            throw new SearchException($"ERR the name of an index or alias must be 1 to {MaxNameBytes} bytes, of which "
                + "those beyond ASCII count twice, and must not begin with a space");
        }
    }

    private static void CheckDefinition(ref readonly CommandContext context, string text)
    {
        if (text.Length > DefinitionSet.MaxIndexBytes)
            throw new SearchException($"ERR an index's definition must not exceed {DefinitionSet.MaxIndexBytes} bytes");
        var entry = CatalogEntry.Parse(text);
        IndexAccess.Require(in context, entry.Schema ?? throw new SearchException(entry.Error!));
    }

    // Some libraries send an empty argument in place of the option.
    private static bool DeletesDocuments(string[] args) => args switch
    {
        [_, _] or [_, _, ""] => args[0] == "FT.DROP",
        ["FT.DROP", _, var option] when Ascii.EqualsIgnoreCase(option, "KEEPDOCS") => false,
        ["FT.DROPINDEX", _, var option] when Ascii.EqualsIgnoreCase(option, "DD") => true,
        _ => throw new SearchException($"Unknown argument `{Shown(args[^1])}`"),
    };

    private void Follow() => _entries.Follow(replica.Definitions.Current, replica.Scope.IsDrafting);

    private string TargetOf(string name) => _entries.Find(name)?.Target ?? name;

    private CatalogEntry? FindIndex(string name) =>
        _entries.Find(name) is { Target: null } entry ? entry : null;

    private void List(ref readonly CommandContext context)
    {
        context.Reply.Set(_entries.IndexNames.Count);
        foreach (var name in _entries.IndexNames)
            context.Reply.Bulk(Encoding.Latin1.GetBytes(name));
    }

    private static string[] ArgumentsOf(ref readonly CommandContext context)
    {
        var args = new string[context.Count];
        args[0] = context.Spec.Name.ToUpperInvariant();
        for (var i = 1; i < args.Length; i++)
            args[i] = Encoding.Latin1.GetString(context[i]);
        return args;
    }

    private List<(string Name, string Text)> ChangesOf(ref readonly CommandContext context, string[] args) =>
        args[0] switch
        {
            "FT.CREATE" => [Create(in context, args)],
            "FT.ALTER" => [Alter(in context, args)],
            "FT.ALIASADD" => [PutAlias(in context, args[1], args[2], replaces: false)],
            "FT.ALIASUPDATE" => [PutAlias(in context, args[1], args[2], replaces: true)],
            "FT.ALIASDEL" => [DeleteAlias(in context, args[1])],
            _ => throw SearchException.Unsupported(args[0]),
        };

    private (string, string) Create(ref readonly CommandContext context, string[] args)
    {
        if (context.Keyspace.Database != 0)
            throw new SearchException("Cannot create index on db != 0");
        var text = StoredCommands.Encode(args);
        CheckName(args[1]);
        CheckDefinition(in context, text);

        // Last, so that a client which drops the index on this error can then create its own.
        if (_entries.Find(args[1]) is { } taken)
            throw new SearchException(taken.Target is null ? "Index already exists" : "ERR an alias has this name");
        return (args[1], text);
    }

    private (string, string) Alter(ref readonly CommandContext context, string[] args)
    {
        IndexAccess.Require(in context, Resolve(args[1]));
        args[1] = TargetOf(args[1]);
        var text = _entries.Find(args[1])!.Text + StoredCommands.Encode(args);
        CheckDefinition(in context, text);
        return (args[1], text);
    }

    private void Drop(ref CommandContext context, string[] args)
    {
        var name = TargetOf(args[1]);
        var index = FindIndex(name) ?? throw new SearchException("Unknown Index name");
        var deletesDocuments = DeletesDocuments(args);
        IndexAccess.Require(in context, index.Schema, writes: deletesDocuments);
        if (!deletesDocuments)
            Put(in context, [.. _entries.AliasesOf(name).Append(name).Select(static key => (key, ""))]);
        else if (context.IsNested)
            throw SearchException.Unsupported("deleting an index's documents (DD) in a transaction");
        else
            context.Suspend(new GatherStart(new DropGather(this, Resolve(name), index.Text)));
    }

    private (string, string) PutAlias(ref readonly CommandContext context, string alias, string target, bool replaces)
    {
        var index = FindIndex(target) ?? throw new SearchException("Unknown index name (or name is an alias itself)");
        IndexAccess.Require(in context, index.Schema);
        CheckName(alias);
        if (FindIndex(alias) is not null)
            throw new SearchException("Alias conflicts with an existing index name");

        // An alias outlives its index if two nodes add the one and drop the other at once. Then it is free.
        if (FindIndex(TargetOf(alias)) is { } earlier)
        {
            if (!replaces)
                throw new SearchException("Alias already exists");
            IndexAccess.Require(in context, earlier.Schema);
        }

        return (alias, StoredCommands.Encode("FT.ALIASADD", alias, target));
    }

    private (string, string) DeleteAlias(ref readonly CommandContext context, string alias)
    {
        var target = _entries.Find(alias)?.Target ?? throw new SearchException("Alias does not exist");
        if (FindIndex(target) is { } index)
            IndexAccess.Require(in context, index.Schema);
        return (alias, "");
    }
}
