using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>Writes the values of fields, which may be cold.</summary>
internal static class FieldReplies
{
    /// <summary>As <see cref="ReplyMeter.Bulk"/>, but a value that is only measured is not read.</summary>
    public static void Value(this ref ReplyMeter meter, ReplyWriter reply, scoped in EntryView field)
    {
        if (meter.Add(reply, ReplyMeter.SizeOf(reply, field.Length)))
            reply.Bulk(field.Value);
    }
}
