using System.Collections.Concurrent;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Users;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Users;

namespace KvStore.Serving.Families.Introspection;

/// <summary>COMMAND: the table, as clients read it.</summary>
internal static class IntrospectionCommands
{
    // To describe all commands takes over a millisecond, and a pool of clients asks for it with each connection. A
    // process has few tables, and there are three formats. Read and written by the stores of all its nodes.
    private static readonly ConcurrentDictionary<(CommandTable, ReplyFormat), byte[]> Described = [];

    public static void All(ref CommandContext context)
    {
        var all = context.Names.All;
        var reply = context.Reply;
        var mark = reply.BeginDeferred();
        if (Described.TryGetValue((context.Names, reply.Format), out var described))
        {
            reply.Replace(mark, [described]);
        }
        else
        {
            foreach (var spec in all)
                CommandDescription.Write(reply, spec);
            Described[(context.Names, reply.Format)] = reply.Since(mark).ToArray();
        }
        reply.EndDeferredArray(mark, all.Length);
    }

    public static void CountAll(ref CommandContext context) => context.Reply.Integer(context.Names.All.Length);

    public static void Info(ref CommandContext context)
    {
        if (context.Count == 2)
        {
            All(ref context);
            return;
        }
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Names.FindFull(context[i]) is { } spec)
                CommandDescription.Write(context.Reply, spec);
            else
                context.Reply.Null();
        }
    }

    public static void Docs(ref CommandContext context)
    {
        var found = new List<CommandSpec>();
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Names.FindFull(context[i]) is { } spec)
                found.Add(spec);
        }
        CommandDocumentation.Write(context.Reply, context.Count == 2 ? context.Names.All : found);
    }

    /// <summary><c>COMMAND LIST [FILTERBY &lt;MODULE name | ACLCAT category | PATTERN glob&gt;]</c>.</summary>
    public static void List(ref CommandContext context)
    {
        var isFiltered = context.Count == 5 && context.Is(2, "FILTERBY"u8);
        var isPattern = isFiltered && context.Is(3, "PATTERN"u8);
        var isCategory = isFiltered && context.Is(3, "ACLCAT"u8);
        var isModule = isFiltered && context.Is(3, "MODULE"u8);
        if (context.Count != 2 && !isPattern && !isCategory && !isModule)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        if (isPattern && !context.IsPattern(4))
            return;
        var category = isCategory ? context.Text(4).ToLowerInvariant() : "";
        var isKnown = AclCategories.All.Contains(category, StringComparer.Ordinal);
        var mark = context.Reply.BeginDeferred();
        var count = 0;
        foreach (var spec in context.Names.WithSubcommands)
        {
            var isShown = !isFiltered
                || (isPattern && GlobPattern.IsMatch(context[4], Encoding.ASCII.GetBytes(spec.Name), ignoreCase: true))
                || (isKnown && AclCategories.Contains(category, spec));
            if (!isShown)
                continue;
            context.Reply.Bulk(spec.Name);
            count++;
        }
        context.Reply.EndDeferredArray(mark, count);
    }

    /// <summary><c>COMMAND GETKEYS command [argument …]</c>: the keys of a whole command.</summary>
    public static void GetKeys(ref CommandContext context) => WriteKeys(ref context, withFlags: false);

    /// <summary><c>COMMAND GETKEYSANDFLAGS command [argument …]</c>: the same, and what it does with each.</summary>
    public static void GetKeysAndFlags(ref CommandContext context) => WriteKeys(ref context, withFlags: true);

    private static void WriteKeys(ref CommandContext context, bool withFlags)
    {
        var count = context.Count - 2;
        var spec = context.Names.Find(context[2]);
        if (spec is { Subcommands.Count: > 0 })
            spec = count > 1 ? spec.FindSubcommand(context[3]) : spec;
        if (spec is null)
            context.Reply.Error("ERR Invalid command specified"u8);
        else if (!spec.HasKeys && !spec.IsScript)
            context.Reply.Error("ERR The command has no key arguments"u8);
        else if (!spec.Accepts(count))
            context.Reply.Error("ERR Invalid number of arguments specified for command"u8);
        else
            WriteKeys(ref context, spec, withFlags);
    }

    private static void WriteKeys(ref CommandContext context, CommandSpec spec, bool withFlags)
    {
        var arguments = context.Arguments.From(2);
        // SORT and GEORADIUS need no destination.
        var mayLackMovable = spec.Has(CommandTraits.ReadsByPattern)
            || spec is { Keys.First: > 0, KeySearches.Count: > 0 };
        if (!mayLackMovable && spec.MovableKeys?.Invoke(arguments).First == 0)
        {
            context.Reply.Error("ERR Invalid arguments specified for command"u8);
            return;
        }
        var mark = context.Reply.BeginDeferred();
        var count = 0;
        for (var keys = spec.DeclaredKeysIn(arguments); keys.MoveNext(); count++)
        {
            if (withFlags)
                context.Reply.Array(2);
            context.Reply.Bulk(arguments[keys.Current]);
            if (withFlags)
                context.Reply.Names(KeyUseNames.Of(spec.UseOfKey(count, keys.IsMovable, arguments)));
        }
        context.Reply.EndDeferredArray(mark, count);
    }
}
