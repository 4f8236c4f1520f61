namespace KvStore.Commands.Tests.Streams;

internal static class StreamReplies
{
    /// <summary>Sends lines of text, and returns the values of all replies with blanks between them.</summary>
    public static string Words(this TestStore store, string lines) =>
        string.Join(' ', store.Send(lines + "\n").Split('\n', StringSplitOptions.RemoveEmptyEntries));

    public static string Dump(this TestStore store, string key) => store.Resp("DUMP", key).Split("\r\n", 2)[1][..^2];
}
