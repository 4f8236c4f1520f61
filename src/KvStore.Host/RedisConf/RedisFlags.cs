using KvStore.Hocon;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>
/// Redis's flags. Any directive is one, and a value may begin with a hyphen, so System.CommandLine cannot parse them.
/// <code>
/// flag = "--" name [ any { value } ]      a value does not begin with "--"; --save may have none
///      | "--" name "=" any
///      | "--" name " " line               one argument, as in the lists of Compose files
/// </code>
/// </summary>
internal static class RedisFlags
{
    /// <summary>The hidden option of <c>node</c> that marks a command line of Redis's.</summary>
    public const string ServerOption = "--as-redis-server";

    /// <summary>Separates them from the other arguments of <c>node</c> and <c>check</c>.</summary>
    /// <exception cref="HoconException">A flag has unbalanced quotes, or the command is not split.</exception>
    public static (string[] Others, IReadOnlyList<Directive> Flags) Extract(string[] arguments)
    {
        if (arguments is not ["node" or "check", ..])
            return (arguments, []);
        var (rest, others, flags) = (new Queue<string>(arguments), new List<string>(), new List<Directive>());
        while (rest.TryPeek(out var argument) && argument != "--")
        {
            rest.Dequeue();
            var name = IsFlag(argument) ? argument[2..].Split(' ', '=')[0] : "";
            var isOwnValue = others is [.., "--config" or "--name" or "--group" or "--service"];
            if (RedisDirectives.IsKnown(name) && !isOwnValue)
                flags.Add(Read(name, argument[(2 + name.Length)..], rest));
            else if (others is ["node", ..] && !TakesValue(others[^1]) && Translate(argument) is { } words)
                others.AddRange(others.Contains(ServerOption) ? words : [.. words, ServerOption]);
            else
                others.Add(argument);
        }
        return ([.. others, .. rest], flags);
    }

    // The image's entry point gets a container's whole command: [ "redis-server" | "valkey-server" ] [ path ] { flag }.
    private static string[]? Translate(string word)
    {
        if (word is ['-' or '@', ..] or "/?" or "/h")
            return null;
        if (IsServer(word))
            return [];
        // Any later error would quote the word, and with it a password.
        if (word.Split(' ') is [var first, _, ..] && IsServer(first))
            throw new HoconException(new(first, 1, 1), "the command is a single argument; split it, or use sh -c");
        var isPath = word.EndsWith(".conf", StringComparison.OrdinalIgnoreCase) || Path.GetFileName(word) != word
            || File.Exists(word);
        return isPath ? ["--config", word] : null;
    }

    private static bool IsServer(string word) =>
        Path.GetFileName(word) is "redis-server" or "valkey-server" or "redis-stack-server";

    private static bool TakesValue(string previous) =>
        IsFlag(previous) && previous != ServerOption && !previous.AsSpan().ContainsAny('=', ':');

    private static Directive Read(string name, string attached, Queue<string> rest)
    {
        var position = new SourcePosition($"--{name}", 1, 1);
        List<string> values = attached is ['=', .. var value] ? [value] : [.. Directive.Split(attached, position)];
        while (rest.TryPeek(out var next) && (!IsFlag(next) || (values.Count == 0 && name != "save")))
            values.Add(rest.Dequeue());
        return new Directive(name, values, position) { IsFlag = true };
    }

    private static bool IsFlag(string argument) => argument.StartsWith("--", StringComparison.Ordinal);
}
