using System.Text;
using System.Text.Json;

namespace KvStore.Engine.Seam;

/// <summary>Formats log events as one JSON object a line, for <c>kv.logging.format = json</c>.</summary>
internal static class JsonLog
{
    /// <summary>One event as a line.</summary>
    public static string Line(DateTime at, string level, string source, object message, Exception? cause)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("time", at);
            json.WriteString("level", level);
            json.WriteString("source", source);
            json.WriteString("message", message.ToString());
            if (cause is not null)
                json.WriteString("error", cause.ToString());
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length);
    }
}
