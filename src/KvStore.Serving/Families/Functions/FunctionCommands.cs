using System.Buffers;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Functions;

namespace KvStore.Serving.Families.Functions;

/// <summary>
/// The subcommands of FUNCTION that change or copy libraries. A dump is that of Redis:
/// <code>
/// dump = { F5, code as an RDB string }, the footer of a DUMP payload
/// </code>
/// </summary>
internal static class FunctionCommands
{
    private const byte LibraryRecord = 0xF5;

    /// <summary><c>FUNCTION LOAD [REPLACE] code</c>.</summary>
    public static void Load(ref CommandContext context)
    {
        for (var i = 2; i < context.Count - 1; i++)
        {
            if (context.Is(i, "REPLACE"u8))
                continue;
            context.Reply.Error($"ERR Unknown option given: {context.Text(i)}");
            return;
        }
        var code = Encoding.Latin1.GetString(context[^1]);
        var error = LibraryHeader.Read(code, out var name);
        if (error is null && context.Count == 3 && Names(in context).Contains(name))
            error = $"ERR Library '{name}' already exists";
        if (Completes(in context, error ?? Put(in context, [(name, code)], deletesOthers: false)))
            context.Reply.Bulk(name);
    }

    public static void Delete(ref CommandContext context)
    {
        var name = Encoding.Latin1.GetString(context[2]);
        if (Names(in context).Contains(name))
            Delete(in context, [name]);
        else
            context.Reply.Error("ERR Library not found"u8);
    }

    public static void Flush(ref CommandContext context)
    {
        if (context.Count > 3)
            context.Reply.Error(Errors.WrongArguments(in context));
        else if (context.Count == 3 && !context.Is(2, "SYNC"u8) && !context.Is(2, "ASYNC"u8))
            context.Reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"u8);
        else
            Delete(in context, Names(in context));
    }

    public static void Dump(ref CommandContext context)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var (_, code) in context.Replica.Definitions.Current.Libraries)
        {
            output.Write([LibraryRecord]);
            RdbText.Write(output, Encoding.Latin1.GetBytes(code));
        }
        context.Reply.Bulk(DumpPayload.Seal(output));
    }

    /// <summary><c>FUNCTION RESTORE dump [FLUSH|APPEND|REPLACE]</c>.</summary>
    public static void Restore(ref CommandContext context)
    {
        var appends = context.Count == 3 || context.Is(3, "APPEND"u8);
        var flushes = !appends && context.Is(3, "FLUSH"u8);
        var added = new List<(string Name, string Code)>();
        var error = context.Count > 4 ? Errors.WrongArguments(in context)
            : !appends && !flushes && !context.Is(3, "REPLACE"u8)
                ? "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."
            : Read(context[2], appends ? Names(in context) : new(StringComparer.Ordinal), added);
        if (Completes(in context, error ?? Put(in context, added, deletesOthers: flushes)))
            context.Reply.Ok();
    }

    private static string? Read(ReadOnlySpan<byte> dump, HashSet<string> taken, List<(string, string)> libraries)
    {
        if (!DumpPayload.IsSound(dump))
            return "ERR DUMP payload version or checksum are wrong";
        var input = new ByteCursor(dump[..^DumpPayload.FooterBytes]);
        var roomBytes = DefinitionSet.MaxLibraryBytes;
        while (input.Remaining > 0)
        {
            if (input.Byte() != LibraryRecord)
                return "ERR given type is not a function";
            var budget = new DumpBudget(roomBytes);
            var code = Encoding.Latin1.GetString(RdbText.Read(ref input, budget));
            roomBytes -= code.Length;
            if (budget.IsTooLong || roomBytes < 0 || libraries.Count == DefinitionSet.MaxLibraries)
                return "ERR too many libraries: the payload exceeds the limit on their number or size";
            if (input.HasFailed)
                return "ERR Failed loading library payload";
            if (LibraryHeader.Read(code, out var name) is { } error)
                return error;
            if (!taken.Add(name))
                return $"ERR Library {name} already exists";
            libraries.Add((name, code));
        }
        return null;
    }

    private static HashSet<string> Names(ref readonly CommandContext context) =>
        context.Replica.Definitions.Current.Libraries.Select(static l => l.Name).ToHashSet(StringComparer.Ordinal);

    private static string? Put(
        ref readonly CommandContext context, IReadOnlyList<(string Name, string Code)> added, bool deletesOthers)
    {
        PrepareRollback(in context);
        return LibraryAccess.RefusalToPut(in context, added, deletesOthers)
            ?? context.Libraries.Put(added, deletesOthers);
    }

    private static void PrepareRollback(ref readonly CommandContext context)
    {
        var definitions = context.Replica.Definitions;
        var before = definitions.Current;
        context.Running.OnRollback(() =>
        {
            var (old, now) = (before.Libraries.ToList(), definitions.Current.Libraries.ToList());
            var added = now.ExceptBy(old.Select(static l => l.Name), static l => l.Name, StringComparer.Ordinal);
            definitions.PutLibraries([.. old.Except(now), .. added.Select(static l => (l.Name, ""))]);
        });
    }

    private static void Delete(ref readonly CommandContext context, IEnumerable<string> names)
    {
        PrepareRollback(in context);
        var error = LibraryAccess.RefusalToChange(in context)
            ?? context.Replica.Definitions.PutLibraries([.. names.Select(static n => (n, ""))]);
        if (Completes(in context, error))
            context.Reply.Ok();
    }

    // Answers the error, or has the reply wait until the other nodes have the change.
    private static bool Completes(ref readonly CommandContext context, string? error)
    {
        if (error is not null)
            return context.Refuse(error);
        SharedChanges.AwaitDefinitions(in context);
        return true;
    }
}
