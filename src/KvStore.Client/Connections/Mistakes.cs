namespace KvStore.Client;

/// <summary>The parts of a connection string that cannot be used.</summary>
internal sealed class Mistakes
{
    private static readonly string[] SignsOfSecret = ["pass", "pwd", "://"];
    private static readonly string[] SignsOfTls = ["ssl", "tls", "://"];

    public List<string> Reasons { get; } = [];

    /// <summary>Why the string is refused, unless it is a list that begins with an endpoint.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Whether a part may be a misspelled <c>ssl=true</c>, which a password must not go without.</summary>
    public bool MayAskForTls { get; set; }

    /// <summary>Whether a password has been read, even under a wrong name. What follows may be a part of it.</summary>
    public bool FollowsSecret { get; private set; }

    /// <summary>Adds a mistake. The reason must not quote the part.</summary>
    public void Add(string part, string reason, bool refuses = true)
    {
        Reasons.Add(reason);
        Refusal ??= refuses ? reason : null;
        MayAskForTls |= HasAny(part, SignsOfTls);
    }

    /// <summary>Call it with each option's name, and each malformed endpoint.</summary>
    public void NoteSecret(string text) => FollowsSecret |= HasAny(text, SignsOfSecret);

    private static bool HasAny(string text, string[] signs) =>
        Array.Exists(signs, sign => text.Contains(sign, StringComparison.OrdinalIgnoreCase));
}
