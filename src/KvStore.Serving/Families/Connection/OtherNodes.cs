using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>Takes the other nodes' replies to a command about all connections. Their errors count as nothing.</summary>
internal static class OtherNodes
{
    /// <summary>How many connections they have acted on.</summary>
    public static long TakeCount(ClientSession session) => Take(session).Sum(static reply => reply.Span[0] switch
    {
        (byte)':' => RespValues.NumberOf(reply),
        (byte)'+' => 1,
        _ => 0,
    });

    /// <summary>The lines that describe their connections.</summary>
    public static string TakeLines(ClientSession session) => string.Concat(Take(session).Select(static reply =>
    {
        var value = reply.Span;
        return RespValues.Read(ref value, out var text, out _) switch
        {
            '$' => Encoding.Latin1.GetString(text),
            '=' => Encoding.Latin1.GetString(text["txt:".Length..]),
            _ => "",
        };
    }));

    private static IReadOnlyList<ReadOnlyMemory<byte>> Take(ClientSession session)
    {
        var replies = session.Command.Gathered ?? [];
        session.Command.Gathered = null;
        return replies;
    }
}
