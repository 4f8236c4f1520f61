using KvStore.Cli.Arguments;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Explains the answer of a node that is older than a verb.</summary>
internal static class OlderNode
{
    public static FailedException Error(CommandLine line) =>
        new($"the node at {line.Endpoint} does not support this verb; upgrade it to the release of this kv");

    /// <summary>Throws if the node does not know the command, subcommand or setting.</summary>
    public static void Check(Reply reply, CommandLine line)
    {
        if (reply.IsError && reply.ToString().StartsWith("ERR unknown ", StringComparison.OrdinalIgnoreCase))
            throw Error(line);
    }
}
