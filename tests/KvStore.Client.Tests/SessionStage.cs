using System.Buffers;
using System.Text;

namespace KvStore.Client.Tests;

/// <summary>A session without sockets. A blank stands for a line end, and a tilde for a blank.</summary>
internal static class SessionStage
{
    public static string Send(this ResumableSession session, string requests)
    {
        session.Add(Bytes(requests));
        var output = new ArrayBufferWriter<byte>();
        while (session.TryTakeOutput(output))
            output.WrittenCount.ShouldBeInRange(1, 1 << 24);
        return Text(output);
    }

    public static string Receive(this ResumableSession session, string replies)
    {
        var (bytes, passed) = (Bytes(replies), new ArrayBufferWriter<byte>());
        bytes.CopyTo(session.GetInput());
        session.OnInput(bytes.Length);
        while (session.TakeReplies() is { IsEmpty: false } taken)
            passed.Write(taken.Span);
        return Text(passed);
    }

    private static byte[] Bytes(string text) =>
        Encoding.ASCII.GetBytes(text.Replace(" ", "\r\n", StringComparison.Ordinal).Replace('~', ' '));

    private static string Text(ArrayBufferWriter<byte> bytes) =>
        Encoding.ASCII.GetString(bytes.WrittenSpan).ReplaceLineEndings(" ");
}
