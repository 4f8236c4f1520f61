namespace KvStore.Cli.Arguments;

/// <summary>Keeps the password of a URL, even of a mistyped one, out of error messages.</summary>
internal static class PasswordMask
{
    private static readonly string[] UrlParts = ["@", "://", "redis:", "rediss:", "valkey:", "valkeys:"];

    public static bool MayHavePassword(string word) =>
        Array.Exists(UrlParts, part => word.Contains(part, StringComparison.OrdinalIgnoreCase));

    /// <summary>The word as an error may quote it. Any part of a mistyped URL may be the password.</summary>
    public static string Apply(string word) => MayHavePassword(word) ? "<hidden: it may contain a password>" : word;
}
