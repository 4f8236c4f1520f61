using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Families.Introspection;

/// <summary>Commands as COMMAND DOCS documents them. Of this redis-cli makes its hints and its help.</summary>
internal static class CommandDocumentation
{
    public static void Write(ReplyWriter reply, IReadOnlyList<CommandSpec> specs)
    {
        reply.Map(specs.Count);
        foreach (var spec in specs)
        {
            reply.Bulk(spec.Name);
            Write(reply, spec);
        }
    }

    private static void Write(ReplyWriter reply, CommandSpec spec)
    {
        var arguments = SyntaxParser.Parse(spec.Syntax, spec.HasKeys);
        reply.Map(4 + (arguments.Count > 0 ? 1 : 0) + (spec.Subcommands.Count > 0 ? 1 : 0));
        reply.Field("summary", spec.Summary);
        reply.Field("since", spec.Since);
        reply.Field("group", spec.Group);
        reply.Field("complexity", spec.Complexity);
        if (arguments.Count > 0)
        {
            reply.Bulk("arguments"u8);
            Write(reply, arguments);
        }
        if (spec.Subcommands.Count > 0)
        {
            reply.Bulk("subcommands"u8);
            Write(reply, spec.Subcommands);
        }
    }

    private static void Write(ReplyWriter reply, IReadOnlyList<SyntaxArgument> arguments)
    {
        reply.Array(arguments.Count);
        foreach (var argument in arguments)
        {
            var isKey = argument.Type == SyntaxArgument.Key;
            string[] flags =
            [
                .. argument.IsOptional ? ["optional"] : Array.Empty<string>(),
                .. argument.IsMultiple ? ["multiple"] : Array.Empty<string>(),
                .. argument.RepeatsToken ? ["multiple_token"] : Array.Empty<string>(),
            ];
            reply.Map(2
                + (isKey ? 1 : 0)
                + (argument.Token is null ? 0 : 1)
                + (flags.Length > 0 ? 1 : 0)
                + (argument.Arguments.Count > 0 ? 1 : 0));
            reply.Field("name", argument.Name);
            reply.Field("type", argument.Type);
            if (isKey)
                reply.Field("key_spec_index", 0);
            if (argument.Token is { } token)
                reply.Field("token", token);
            if (flags.Length > 0)
            {
                reply.Bulk("flags"u8);
                reply.Names(flags);
            }
            if (argument.Arguments.Count > 0)
            {
                reply.Bulk("arguments"u8);
                Write(reply, argument.Arguments);
            }
        }
    }
}
