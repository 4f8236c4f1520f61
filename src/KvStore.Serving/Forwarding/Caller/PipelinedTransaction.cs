using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>A whole transaction in the part of a batch that the dispatcher has not reached yet.</summary>
/// <param name="Multi">The place of its MULTI in the batch.</param>
/// <param name="Exec">The place of its EXEC.</param>
/// <param name="MayWrite">True if one of its commands may write.</param>
/// <param name="HasOrderedRead">True if one is a read that sees the leader's writes by default.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct PipelinedTransaction(int Multi, int Exec, bool MayWrite, bool HasOrderedRead)
{
    /// <summary>The number of its replies before that of EXEC.</summary>
    public int Acknowledgements => Exec - Multi;

    /// <summary>The transaction of a MULTI; null unless only known, queued commands lead up to an EXEC.</summary>
    public static PipelinedTransaction? At(CommandBatch batch, int multi)
    {
        var (mayWrite, hasOrderedRead) = (false, false);
        for (var at = multi + 1; at < batch.Count && batch[at].IsText == batch[multi].IsText; at++)
        {
            var spec = batch.SpecAt(at);
            if (spec?.Role != TransactionRole.Queued)
                return spec?.Role == TransactionRole.Executes ? new(multi, at, mayWrite, hasOrderedRead) : null;
            mayWrite |= spec.MayWrite;
            hasOrderedRead |= spec.IsOrderedRead;
        }

        return null;
    }

    /// <summary>Its level on a connection that watches no key.</summary>
    public ConsistencyLevel LevelAt(ConsistencyLevels levels) =>
        levels.Of(CallKinds.OfTransaction(MayWrite, HasOrderedRead));
}
