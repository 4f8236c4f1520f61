using System.Text;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Sessions;

/// <summary>A pattern of keys, and what may be done with those that match.</summary>
/// <param name="Pattern">As KEYS takes it.</param>
/// <param name="Reads">Their values may be read.</param>
/// <param name="Writes">They may be changed.</param>
public sealed record KeyPattern(byte[] Pattern, bool Reads, bool Writes)
{
    /// <summary>As ACL writes it.</summary>
    public override string ToString() =>
        (Reads && Writes ? "~" : Reads ? "%R~" : "%W~") + Encoding.Latin1.GetString(Pattern);
}

/// <summary>
/// What is known of a user: how it logs in, and what it may do. Immutable. As text it is the rules that make it of one
/// that may do nothing, in the words of Redis's ACL: <c>on #hash ~key:* resetchannels -@all +@read</c>.
/// </summary>
public sealed record UserRules
{
    /// <summary>What stands before the name of a level in the rule that sets <see cref="Level"/>.</summary>
    internal const string LevelRule = "consistency=";

    /// <summary>A user that was just made: it can't log in, and may do nothing.</summary>
    public static UserRules None { get; } = new();

    /// <summary>Whether it may log in.</summary>
    public bool IsOn { get; init; }

    /// <summary>Whether any password is right.</summary>
    public bool TakesAnyPassword { get; init; }

    /// <summary>Its passwords, of which each is right.</summary>
    public IReadOnlyList<Credential> Credentials { get; init; } = [];

    /// <summary>The level of its connections that have not chosen one; null for the levels of the node.</summary>
    public ConsistencyLevel? Level
    {
        get => NamedLevel?.Level;
        init => NamedLevel = value is { } level ? new(level) : null;
    }

    /// <summary>The same, but it tells level default from level one.</summary>
    internal NamedLevel? NamedLevel { get; init; }

    /// <summary>The level as ACL writes it; empty if it has none.</summary>
    internal string LevelText => NamedLevel is { } level ? LevelRule + level : "";

    /// <summary>The keys that it may use.</summary>
    public IReadOnlyList<KeyPattern> Keys { get; init; } = [];

    /// <summary>The patterns of channels that it may use.</summary>
    public IReadOnlyList<byte[]> Channels { get; init; } = [];

    /// <summary>The databases that it may use, by Valkey's rule <c>db=</c>; null for all.</summary>
    internal IReadOnlySet<int>? Databases { get; init; }

    /// <summary>
    /// The databases that rules such as <c>+select|3</c> let a connection reach, which include the one that it starts
    /// in. Null if SELECT is not limited in that way. It follows from the selectors too.
    /// </summary>
    internal IReadOnlySet<int>? Selectable { get; init; }

    /// <summary>The first arguments, in lower case, with which it may run other commands, by their ordinals.</summary>
    internal ILookup<int, string>? FirstArguments { get; init; }

    /// <summary>
    /// What was said of commands, of which the later counts: <c>-@all</c> or <c>+@all</c> first, then commands and
    /// categories.
    /// </summary>
    public IReadOnlyList<string> Commands { get; init; } = ["-@all"];

    /// <summary>
    /// What it may do besides: a command is allowed where these rules or one selector allow all of it. Of a selector
    /// only keys, channels, databases and commands count.
    /// </summary>
    public IReadOnlyList<UserRules> Selectors { get; init; } = [];

    /// <summary>The commands that follow from it: a bit for each, by its place in the table.</summary>
    public IReadOnlyList<ulong> Allowed { get; init; } = [];

    /// <summary>Whether it may execute every command.</summary>
    public bool HasAllCommands { get; init; }

    /// <summary>The stored text, if it has a restriction that this build does not know. Nothing is allowed.</summary>
    internal string? Unreadable { get; init; }

    /// <summary>Why they cannot be stored; null if they can.</summary>
    internal string? Refusal => Unreadable is null
        ? null
        : "ERR the user has a rule that this build does not know; use a newer node, or begin with 'reset'";

    /// <summary>Whether it may use every key.</summary>
    public bool HasAllKeys => Keys is [{ Reads: true, Writes: true, Pattern: [(byte)'*'] }];

    /// <summary>Whether it may use every channel.</summary>
    public bool HasAllChannels => Channels is [[(byte)'*']];

    /// <summary>The patterns of channels that it may use, those of its selectors included.</summary>
    public IEnumerable<byte[]> AllChannels => Channels.Concat(Selectors.SelectMany(static s => s.Channels));

    /// <summary>Whether there is nothing that it may not do.</summary>
    public bool IsUnlimited => HasAllCommands && HasAllKeys && HasAllChannels && Databases is null;

    /// <summary>Whether anybody who connects is this user.</summary>
    public bool IsOpen => IsOn && TakesAnyPassword;

    /// <summary>The keys as ACL writes them.</summary>
    public string KeyText => string.Join(' ', Keys);

    /// <summary>The channels as ACL writes them.</summary>
    public string ChannelText => string.Join(' ', Channels.Select(static c => "&" + Encoding.Latin1.GetString(c)));

    /// <summary>What it may execute, as ACL writes it.</summary>
    public string CommandText => string.Join(' ', Commands);

    /// <summary>The limit on databases as ACL writes it; empty if it may use all or none.</summary>
    internal string DatabaseText => Databases is { Count: > 0 } ? "db=" + string.Join(',', Databases.Order()) : "";

    /// <summary>True for a command that it may execute.</summary>
    /// <param name="ordinal">The command's place in the table.</param>
    public bool Allows(int ordinal) => (Allowed[ordinal >> 6] & (1UL << (ordinal & 63))) != 0;

    /// <summary>True for a command that it may execute with this first argument, which is empty for none.</summary>
    internal bool Allows(int ordinal, ReadOnlySpan<byte> first)
    {
        if (Allows(ordinal))
            return true;
        foreach (var allowed in FirstArguments?[ordinal] ?? [])
        {
            if (allowed.Length == first.Length && allowed == Fold(Encoding.Latin1.GetString(first)))
                return true;
        }
        return false;
    }

    /// <summary>Puts only ASCII letters in lower case, since each character of the text stands for a byte.</summary>
    internal static string Fold(string text) =>
        string.Concat(text.Select(static c => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c));

    /// <summary>The rules.</summary>
    public override string ToString()
    {
        if (Unreadable is not null)
            return Unreadable;
        var text = new StringBuilder(IsOn ? "on" : "off");
        if (TakesAnyPassword)
            text.Append(" nopass");
        foreach (var credential in Credentials)
            text.Append(" #").Append(credential.Text);
        if (Level is not null)
            text.Append(' ').Append(LevelText);
        AppendPermissions(text.Append(' '));
        foreach (var selector in Selectors)
        {
            selector.AppendPermissions(text.Append(" ("));
            text.Append(')');
        }
        return text.ToString();
    }

    private void AppendPermissions(StringBuilder text)
    {
        if (Keys.Count > 0)
            text.Append(KeyText).Append(' ');
        if (!HasAllChannels)
            text.Append("resetchannels ");
        if (Channels.Count > 0)
            text.Append(ChannelText).Append(' ');
        if (Databases is not null)
            text.Append(Databases.Count == 0 ? "resetdbs" : DatabaseText).Append(' ');
        text.Append(CommandText);
    }
}
