using System.Text;
using KvStore.Serving.Views;

namespace KvStore.Scripting.Sandbox;

/// <summary>
/// The first line of a script that begins with <c>#!</c>. Grammar: <c>"#!lua" { " " "flags=" flag { "," flag } }
/// LF</c>. Errors are those of Redis.
/// </summary>
internal static class ScriptHeader
{
    /// <summary>Reads it; null, and why, when it is malformed.</summary>
    /// <param name="script">The whole text.</param>
    /// <param name="length">How long the line is without its end, which stays so that lines keep their numbers.</param>
    /// <param name="error">What is wrong.</param>
    public static ScriptFlags? Read(ReadOnlySpan<byte> script, out int length, out string error)
    {
        (length, error) = (0, "");
        if (!script.StartsWith("#!"u8))
            return ScriptFlags.None;
        length = script.IndexOf((byte)'\n');
        if (length < 0)
            return Fail("Invalid script shebang", out error);
        var line = Encoding.Latin1.GetString(script[..length]);
        var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words[0] != "#!lua")
            return Fail($"Unexpected engine in script shebang: {words[0]}", out error);
        var flags = ScriptFlags.Declared;
        foreach (var word in words[1..])
        {
            if (!word.StartsWith("flags=", StringComparison.Ordinal))
                return Fail($"Unknown lua shebang option: {word}", out error);
            foreach (var name in word["flags=".Length..].Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                var flag = ScriptFlagNames.Find(name);
                if (flag == ScriptFlags.None)
                    return Fail($"Unexpected flag in script shebang: {name}", out error);
                flags |= flag;
            }
        }
        return flags;
    }

    private static ScriptFlags? Fail(string reason, out string error)
    {
        error = reason;
        return null;
    }
}
