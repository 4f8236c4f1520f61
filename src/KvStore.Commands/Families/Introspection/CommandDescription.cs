using System.Text;
using KvStore.Commands.Accounts;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Introspection;

/// <summary>
/// One command as COMMAND INFO describes it: name, arity, flags, first and last key and the step between, categories,
/// tips, how to find the keys, subcommands.
/// </summary>
internal static class CommandDescription
{
    public static void Write(ReplyWriter reply, CommandSpec spec)
    {
        reply.Array(10);
        reply.Bulk(spec.Name);
        reply.Integer(spec.Arity);
        reply.Names([.. FlagNames.Of(spec)]);
        reply.Integer(spec.Keys.First);
        reply.Integer(spec.Keys.Last);
        reply.Integer(spec.Keys.Step);
        reply.Names([.. AclCategories.Of(spec).Select(static c => "@" + c)]);
        reply.Set(0);
        WriteKeys(reply, spec);
        if (spec.Subcommands.Count == 0)
        {
            reply.Set(0);
            return;
        }
        reply.Array(spec.Subcommands.Count);
        foreach (var subcommand in spec.Subcommands)
            Write(reply, subcommand);
    }

    /// <summary>Writes a set of plain words.</summary>
    public static void Names(this ReplyWriter reply, string[] names)
    {
        reply.Set(names.Length);
        foreach (var name in names)
            reply.Simple(Encoding.ASCII.GetBytes(name));
    }

    private static void WriteKeys(ReplyWriter reply, CommandSpec spec)
    {
        if (spec.Keys.First == 0 && !FlagNames.IsScript(spec))
        {
            reply.Set(0);
            return;
        }
        var access = KeyAccess.Of(spec);
        reply.Set(access.Length);
        if (spec.Keys.First == 0)
        {
            WriteCountedKeys(reply, access[0]);
            return;
        }
        if (access.Length == 1)
        {
            // Relative to the first key here, unlike in the fields before.
            var last = spec.Keys.Last < 0 ? spec.Keys.Last : spec.Keys.Last - spec.Keys.First;
            WriteKeys(reply, access[0], spec.Keys.First, last, spec.Keys.Step);
            return;
        }
        for (var i = 0; i < access.Length; i++)
            WriteKeys(reply, access[i], spec.Keys.First + i, last: 0, step: 1);
    }

    // EVAL script numkeys key ...
    private static void WriteCountedKeys(ReplyWriter reply, string access)
    {
        WriteSearch(reply, access, first: 2, "keynum"u8);
        reply.Field("keynumidx", 0);
        reply.Field("firstkey", 1);
        reply.Field("keystep", 1);
    }

    // The three fields that say how to find the keys follow.
    private static void WriteSearch(ReplyWriter reply, string access, int first, ReadOnlySpan<byte> type)
    {
        reply.Map(3);
        reply.Bulk("flags"u8);
        reply.Names(access.Split(' '));
        reply.Bulk("begin_search"u8);
        reply.Map(2);
        reply.Bulk("type"u8);
        reply.Bulk("index"u8);
        reply.Bulk("spec"u8);
        reply.Map(1);
        reply.Field("index", first);
        reply.Bulk("find_keys"u8);
        reply.Map(2);
        reply.Bulk("type"u8);
        reply.Bulk(type);
        reply.Bulk("spec"u8);
        reply.Map(3);
    }

    private static void WriteKeys(ReplyWriter reply, string access, int first, int last, int step)
    {
        WriteSearch(reply, access, first, "range"u8);
        reply.Field("lastkey", last);
        reply.Field("keystep", step);
        reply.Field("limit", 0);
    }
}
