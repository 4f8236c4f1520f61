using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>Looks at the commands of a batch other than its current one.</summary>
internal static class BatchCommands
{
    /// <summary>The subcommand, or else the command, at a place in a batch; null if it is unknown.</summary>
    public static CommandSpec? SpecAt(this CommandBatch batch, int at) =>
        (batch[at].Command as CommandSpec)?.Resolve(batch.ArgumentsOf(in batch[at]));

    /// <summary>Whether a batch has a first command, and that has one of these flags.</summary>
    public static bool BeginsWith(this CommandBatch batch, CommandFlags any) => FirstOf(batch)?.Has(any) == true;

    /// <summary>Whether a batch has a first command, and that has one of these traits.</summary>
    public static bool BeginsWith(this CommandBatch batch, CommandTraits any) => FirstOf(batch)?.Has(any) == true;

    private static CommandSpec? FirstOf(CommandBatch batch) => batch.Count > 0 ? batch[0].Command as CommandSpec : null;
}
