using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <content>Tells the receipts where their commands end.</content>
public sealed partial class CommandDispatcher
{
    // A batch that runs within a long script writes nothing, and the script's own request is still running.
    private IReceiptWriter? ReceiptsOf(ClientSession session) => IsInScript ? null : session.Receipts;

    // A command has its reply, which may be the error that it has thrown.
    private void EndCommand(CommandBatch batch, ClientSession session)
    {
        if (session.Batch.RepeatedWrites?.Remove(batch.Next - 1) == true)
            PipelineErrors.KeepDoubt(batch);
        if (session.Numbering is { } numbering)
            NumberedCommands.EndCommand(batch, session, numbering);
        else
            ReceiptsOf(session)?.EndCommand();
    }

    // Their writes are no part of the request, and may have receipts of their own.
    private void ServeWaiters(IReceiptWriter? receipts)
    {
        receipts?.EndRun();
        _waiters.Serve();
        receipts?.BeginRun();
    }
}
