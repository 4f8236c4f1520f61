using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using KvStore.Client;

namespace KvStore.Cli.Printing;

/// <summary>Prints a reply as one line of JSON.</summary>
internal static class JsonPrinter
{
    public static void Write(ArrayBufferWriter<byte> output, Reply reply)
    {
        using (var json = new Utf8JsonWriter(
            output, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            ReplyJson.Write(json, reply, isLossless: false);
        output.Write("\n"u8);
    }
}
