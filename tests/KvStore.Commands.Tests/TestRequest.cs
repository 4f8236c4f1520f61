namespace KvStore.Commands.Tests;

internal static class TestRequest
{
    /// <summary>A command as a RESP client sends it.</summary>
    public static string Encode(params string[] arguments) =>
        $"*{arguments.Length}\r\n" + string.Concat(arguments.Select(static a => $"${a.Length}\r\n{a}\r\n"));
}
