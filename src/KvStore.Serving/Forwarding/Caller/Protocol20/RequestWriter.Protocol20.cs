using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Forwarding.Caller;

/// <content>Notes the commands that may run again although their leader may have run them.</content>
internal sealed partial class RequestWriter
{
    // Decided now, since the keys of a delete are gone once it has run.
    private void NoteRepeatable(CommandSpec spec, RequestArguments arguments)
    {
        if (_handle.Target == Target.Leader)
            _handle.MayRepeat.Add(routes.MayRepeat(_handle.Link.Group, spec, arguments, _handle.Client.Session));
    }

    private void NoteRepeatable(PipelinedTransaction transaction)
    {
        var session = _handle.Client.Session;
        var mayRepeat = transaction.LevelAt(session.Levels) == ConsistencyLevel.One
            && transaction.LevelAt(routes.LevelsIn(_handle.Link.Group, session)) == ConsistencyLevel.Leader;
        for (var at = transaction.Multi; at <= transaction.Exec; at++)
        {
            if (_handle.Target == Target.Leader)
                _handle.MayRepeat.Add(mayRepeat);
        }
    }

    private void NoteRepeatableTransaction(CommandSpec exec)
    {
        NoteRepeatable(exec, Exec);
        if (_handle is { Target: Target.Leader, Unrepeatable: > 0 })
            _handle.MayRepeat[0] = false;
    }
}
