using System.Text;
using KvStore.Cli.Lines;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Protocol.Text;

namespace KvStore.Cli.Sessions;

/// <summary>
/// Completes commands from what the server documents, keys from those that it has, and nodes from the members that it
/// sees. Where there is no connection, or the server doesn't know what it is asked, there is nothing to offer. It asks
/// on a connection of its own: on the session's, MULTI would queue what it asks.
/// </summary>
/// <param name="endpoint">The server.</param>
/// <param name="patience">For the connection, and for each answer.</param>
/// <param name="database">The database whose keys are offered; null for database 0.</param>
internal sealed class ServerCompletions(Endpoint endpoint, TimeSpan patience, SelectedDatabase? database = null)
    : ICompletions, IDisposable
{
    /// <summary>A person would rather go on typing than wait longer.</summary>
    public static readonly TimeSpan PersonsPatience = TimeSpan.FromSeconds(1);

    /// <summary>More keys than a person chooses from.</summary>
    private const int MaxKeys = 200;

    /// <summary>With this many keys looked at in each, they take a server some milliseconds.</summary>
    private const int MaxScans = 10;

    private static readonly string[] OwnWords = ["exit", "help", "quit"];

    private NodeConnection? _connection;
    private IReadOnlyDictionary<string, CommandDocs>? _commands;
    private bool _hasLeftDatabase0;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(string text)
    {
        var start = text.LastIndexOf(' ') + 1;
        var begun = text[start..];
        if (Split(text[..start]) is not { } words)
            return [];
        var commands = await CommandsAsync(asksAgain: true);
        if (words.Count == 0)
            return Matching([.. commands.Keys.Union(OwnWords, StringComparer.OrdinalIgnoreCase)], begun);
        if (!TryFind(commands, words, out var command, out var given))
            return [];
        if (command.Subcommands.Count > 0)
            return Matching(command.Subcommands.Keys, begun);
        return command.ArgumentAt(given) switch
        {
            { Type: "key" } => await KeysAsync(begun),
            { Name: "node" } => await NodesAsync(begun),
            _ => [],
        };
    }

    /// <inheritdoc/>
    public void Dispose() => _connection?.Dispose();

    /// <inheritdoc/>
    public async Task<string> HintAsync(string text)
    {
        if (Split(text) is not { Count: > 0 } words
            || !TryFind(await CommandsAsync(asksAgain: false), words, out var command, out var given))
        {
            return "";
        }
        return (text.EndsWith(' ') ? "" : " ") + command.SyntaxBehind(given);
    }

    // Null within quotes, where a space ends no word.
    private static List<string>? Split(string text) =>
        TextLine.TrySplit(Encoding.UTF8.GetBytes(text), out var words)
            ? [.. words.Select(Encoding.UTF8.GetString)]
            : null;

    // The command or subcommand that the words begin with, and how many arguments follow it.
    private static bool TryFind(
        IReadOnlyDictionary<string, CommandDocs> commands,
        IReadOnlyList<string> words,
        out CommandDocs command,
        out int given)
    {
        given = words.Count - 1;
        if (!commands.TryGetValue(words[0], out command!))
            return false;
        if (given == 0 || !command.Subcommands.TryGetValue(words[1], out var subcommand))
            return true;
        (command, given) = (subcommand, given - 1);
        return true;
    }

    // A person who types capitals gets capitals.
    private static IReadOnlyList<string> Matching(IEnumerable<string> names, string begun)
    {
        var isUpper = begun.Any(char.IsAsciiLetterUpper);
        return
        [
            .. names.Where(name => name.StartsWith(begun, StringComparison.OrdinalIgnoreCase))
                .Select(name => isUpper ? name.ToUpperInvariant() : name.ToLowerInvariant())
                .Order(StringComparer.Ordinal),
        ];
    }

    // Asked once, and then only by Tab, whatever comes of it: a server that is silent must not delay every key.
    private async Task<IReadOnlyDictionary<string, CommandDocs>> CommandsAsync(bool asksAgain)
    {
        if (_commands is null || (asksAgain && _commands.Count == 0))
            _commands = CommandDocs.ReadAll(await AskAsync("COMMAND", "DOCS"));
        return _commands;
    }

    private async Task<IReadOnlyList<string>> KeysAsync(string begun)
    {
        if (!await TrySelectAsync())
            return [];
        var pattern = new StringBuilder();
        foreach (var c in begun)
            pattern.Append(c is '*' or '?' or '[' or ']' or '\\' ? "\\" : "").Append(c);
        pattern.Append('*');
        var found = new SortedSet<string>(StringComparer.Ordinal);
        var cursor = "0";
        for (var scan = 0; scan < MaxScans && found.Count < MaxKeys; scan++)
        {
            var page = await AskAsync("SCAN", cursor, "MATCH", pattern.ToString(), "COUNT", "1000");
            if (page is not { Items: [var next, var keys] })
                break;
            found.UnionWith(keys.Items.Select(static key => Quote(key.Bytes.Span)));
            cursor = next.ToString();
            if (cursor == "0")
                break;
        }
        return [.. found];
    }

    // A user who stays in database 0 need not be allowed to SELECT.
    private async Task<bool> TrySelectAsync()
    {
        var number = database?.Number ?? 0;
        _hasLeftDatabase0 |= number != 0;
        return !_hasLeftDatabase0 || await AskAsync("SELECT", $"{number}") is not null;
    }

    private static string Quote(ReadOnlySpan<byte> key)
    {
        if (!TextQuoting.IsNeeded(key) && !key.Contains((byte)' '))
            return Encoding.UTF8.GetString(key);
        var quoted = new byte[TextQuoting.MaxLength(key.Length)];
        return Encoding.UTF8.GetString(quoted, 0, TextQuoting.Write(quoted, key));
    }

    private async Task<IReadOnlyList<string>> NodesAsync(string begun)
    {
        var members = (await AskAsync("KVCLUSTER", "SHOW"))?.Find("members")?.Items ?? [];
        return
        [
            .. members.Select(static member => member.Find("name")?.ToString() ?? "")
                .Where(name => name.Length > 0 && name.StartsWith(begun, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];
    }

    private async Task<Reply?> AskAsync(params string[] words)
    {
        try
        {
            _connection ??= await NodeConnection.OpenAsync(endpoint, patience);
            return await _connection.SendAsync(words) is { IsError: false } reply ? reply : null;
        }
        catch (NoConnectionException)
        {
            _connection?.Dispose();
            _connection = null;
            return null;
        }
    }
}
