using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// A command first expires the due fields of its hashes. If they are many, this does so in slices before the command
/// begins, so that other clients are served meanwhile. Used on the store's turn.
/// </summary>
internal sealed class DueFields(Replica replica)
{
    private readonly ReplicaData _data = replica.Data;
    private byte[] _name = [];

    /// <summary>False if it is certain that no command has to wait.</summary>
    public bool MayBeMany => _data.Live.UsesManyFieldDeadlines;

    /// <summary>Does one slice for the next commands of a batch; false if they need none, and may begin.</summary>
    public bool RunSlice(CommandBatch batch, int commands, ClientSession session)
    {
        for (var at = batch.Next; MayBeMany && at < Math.Min(batch.Next + commands, batch.Count); at++)
        {
            ref readonly var request = ref batch[at];
            if (request.Command is not CommandSpec spec)
                continue;
            if (RunSlice(spec, batch.ArgumentsOf(in request), session))
                return true;
            if (spec.Role != TransactionRole.Executes || session.Transaction is not { } transaction)
                continue;
            foreach (ref readonly var queued in transaction.Commands)
            {
                if (RunSlice(queued.Command, transaction.ArgumentsOf(in queued), session))
                    return true;
            }
        }
        return false;
    }

    private bool RunSlice(CommandShape command, RequestArguments arguments, ClientSession session)
    {
        var spec = (command as CommandSpec)?.Resolve(arguments);
        if (spec is null || !spec.Accepts(arguments.Count))
            return false;
        foreach (var i in spec.DeclaredKeysIn(arguments))
        {
            var key = new StorageKey(session.Database, arguments[i]).In(ref _name);
            if (_data.Live.ExpireFieldSlice(key)
                || (session.IsInRounds && replica.Groups.Owns(key)
                    && _data.Writes.ConfirmFieldSlice(key, spec.Has(CommandTraits.ListsFields))))
                return true;
        }
        return false;
    }
}
