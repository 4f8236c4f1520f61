using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Transactions;

/// <summary>WATCH and UNWATCH: EXEC executes only if no watched key has changed.</summary>
internal static class WatchCommands
{
    public static void Watch(ref CommandContext context)
    {
        if (context.Session.Transaction is not null)
        {
            context.Reply.Error("ERR WATCH inside MULTI is not allowed"u8);
            return;
        }
        var watch = context.Session.Watch ??= new Watch();
        var marks = new ByteWriter((context.Count - 1) * KeyMark.Bytes);
        for (var i = 1; i < context.Count; i++)
        {
            var mark = KeyMark.Of(new StorageKey(context.Session.Database, context[i]).ToArray(), context.Replica);
            context.Watched.Add(watch, context.Session, context[i], exists: mark.Type != KeyType.None);
            mark.Write(marks);
        }
        if (watch.Bytes > context.InitialLimits.MaxTransactionBytes)
        {
            context.Connections.Unwatch(context.Session);
            context.Reply.Error(RequestError.WatchTooLong(watch.Bytes, context.InitialLimits).Message);
            return;
        }
        context.Session.AnswerWatch(context.Arguments, marks.Bytes, context.Reply);
    }

    public static void Unwatch(ref CommandContext context)
    {
        context.Connections.Unwatch(context.Session);
        context.Reply.Ok();
    }
}
