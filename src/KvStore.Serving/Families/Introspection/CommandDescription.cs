using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Families.Introspection;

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
        KeySpecifications.Write(reply, spec);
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
}
