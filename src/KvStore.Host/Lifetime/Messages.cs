namespace KvStore.Host.Lifetime;

/// <summary>Filters the messages that quote arguments and settings.</summary>
internal static class Messages
{
    /// <summary>The passwords in this process's command line. Set once, at the start.</summary>
    public static PasswordMask Arguments { get; set; } = PasswordMask.None;

    // A setting may also come from a file or a variable.
    public static string WithoutPasswords(string text) => PasswordMask.HideAny(Arguments.Hide(text));
}
