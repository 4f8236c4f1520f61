namespace KvStore.Cli.Arguments;

/// <summary>Keeps the password of a URL or connection string, even of a mistyped one, out of errors.</summary>
internal static class PasswordMask
{
    private static readonly string[] Signs = ["@", "password=", "://", "redis:", "rediss:", "valkey:", "valkeys:"];

    public static bool MayHavePassword(string word) =>
        Array.Exists(Signs, part => word.Contains(part, StringComparison.OrdinalIgnoreCase));

    /// <summary>The word as an error may quote it. Any part of a mistyped URL may be the password.</summary>
    public static string Apply(string word) => MayHavePassword(word) ? "<hidden: it may contain a password>" : word;
}
