using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>The end of a WATCH, on whichever node it has run.</summary>
internal static class WatchReplies
{
    /// <summary>Keeps the marks of its keys. They are the reply to one who may take the watch elsewhere.</summary>
    public static void AnswerWatch(
        this ClientSession session, RequestArguments arguments, ReadOnlySpan<byte> marks, ReplyWriter reply)
    {
        if (session.EarlierMarks is { } earlier)
        {
            marks = earlier;
            (session.Watch!.HasGap, session.EarlierMarks) = (true, null);
        }
        session.Watch!.AddMarks(arguments, session.Database, marks);
        if (session.Numbering is not null || session.Remote is { WantsMarks: true })
            reply.Bulk(marks);
        else
            reply.Ok();
    }
}
