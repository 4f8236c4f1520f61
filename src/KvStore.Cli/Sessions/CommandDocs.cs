using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Sessions;

/// <summary>One argument of a command, as COMMAND DOCS describes it.</summary>
/// <param name="Name">What people call it.</param>
/// <param name="Type">What it is: <c>key</c>, <c>string</c>, <c>oneof</c>, ….</param>
/// <param name="Syntax">It, or its parts, as help writes it.</param>
/// <param name="IsOne">It is always there, and is one word.</param>
internal sealed record ArgumentDocs(string Name, string Type, string Syntax, bool IsOne)
{
    public static ArgumentDocs Read(Reply argument)
    {
        var (name, type) = (argument.Text("name"), argument.Text("type"));
        var parts = argument.Find("arguments")?.Items.Select(Read).Select(static part => part.Syntax) ?? [];
        var token = argument.Find("token")?.ToString();
        var flags = argument.Find("flags")?.Items.Select(static flag => flag.ToString()).ToList() ?? [];
        var isOptional = flags.Contains("optional");
        var syntax = type switch
        {
            "pure-token" => token ?? name,
            "oneof" => string.Join(" | ", parts) is var choice && !isOptional ? $"<{choice}>" : choice,
            "block" => string.Join(' ', parts),
            _ => name,
        };
        var before = token is null || type == "pure-token" ? "" : token + " ";
        if (flags.Contains("multiple"))
            syntax += $" [{(flags.Contains("multiple_token") ? before : "")}{syntax} ...]";
        syntax = before + syntax;
        var isOne = !isOptional && before.Length == 0 && type != "block" && !flags.Contains("multiple");
        return new(name, type, isOptional ? $"[{syntax}]" : syntax, isOne);
    }
}

/// <summary>What a server says of one of its commands.</summary>
/// <param name="Arguments">In order.</param>
/// <param name="Subcommands">By name, without the command's.</param>
internal sealed record CommandDocs(
    IReadOnlyList<ArgumentDocs> Arguments, IReadOnlyDictionary<string, CommandDocs> Subcommands)
{
    /// <summary>Reads the answer to COMMAND DOCS, or what it has below <c>subcommands</c>.</summary>
    public static IReadOnlyDictionary<string, CommandDocs> ReadAll(Reply? commands)
    {
        var all = new SortedDictionary<string, CommandDocs>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i + 1 < commands?.Items.Count; i += 2)
        {
            var (name, docs) = (commands.Items[i].ToString(), commands.Items[i + 1]);
            all[name[(name.IndexOf('|', StringComparison.Ordinal) + 1)..]] = new(
                [.. docs.Find("arguments")?.Items.Select(ArgumentDocs.Read) ?? []],
                ReadAll(docs.Find("subcommands")));
        }
        return all;
    }

    /// <summary>What may follow so many arguments.</summary>
    public string SyntaxBehind(int given)
    {
        if (Subcommands.Count > 0)
            return string.Join(" | ", Subcommands.Keys);
        var done = Arguments.TakeWhile((argument, i) => i < given && argument.IsOne).Count();
        return string.Join(' ', Arguments.Skip(done).Select(static argument => argument.Syntax));
    }

    /// <summary>The argument that the word at this place belongs to; null where it could be several.</summary>
    public ArgumentDocs? ArgumentAt(int index)
    {
        var first = Arguments.TakeWhile((argument, i) => i < index && argument.IsOne).Count();
        return first < Arguments.Count && (first == index || Arguments.Count == first + 1) ? Arguments[first] : null;
    }
}
