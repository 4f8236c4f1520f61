using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// The commands with which tools ask a node how it is, and clients find another. They show and change no stored data,
/// so their replies need not wait for the log.
/// </summary>
public static class StatusCommands
{
    /// <summary>Whether a batch has no other commands.</summary>
    public static bool AreAll(CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i].Command is not CommandSpec spec || !Includes(spec, batch.ArgumentsOf(in batch[i])))
                return false;
        }
        return true;
    }

    private static bool Includes(CommandSpec spec, RequestArguments arguments) =>
        spec.Has(CommandTraits.Status) || spec.Resolve(arguments)?.Has(CommandTraits.Status, arguments) == true;
}
