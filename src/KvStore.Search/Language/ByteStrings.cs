using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Search.Language;

internal static class ByteStrings
{
    /// <summary>Writes a string that has one character for each byte, or a null.</summary>
    public static void Bytes(this ReplyWriter reply, string? value)
    {
        if (value is null)
            reply.Null();
        else if (reply.Format == ReplyFormat.Text)
            reply.Bulk(Encoding.Latin1.GetBytes(value));
        else
            Encoding.Latin1.GetBytes(value, reply.BulkToFill(value.Length));
    }
}
