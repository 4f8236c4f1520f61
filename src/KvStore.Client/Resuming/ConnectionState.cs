using System.Buffers;
using System.Text;

namespace KvStore.Client;

/// <summary>A connection's settings and watches, as the commands that restore them at another node.</summary>
internal sealed class ConnectionState
{
    private const int MaxBytes = 4 * 1024 * 1024;

    // In the order in which they must run. A later one replaces that with the same name.
    private readonly List<(string Name, string[] Words)> _settings = [];
    private readonly List<(string Database, string Marks, string[] Words)> _watches = [];
    private string[]? _login;
    private string _database = "0";
    private string? _queuedDatabase;
    private long _watchBytes;

    /// <summary>Grows with each setting.</summary>
    public long Changes { get; private set; }

    public bool IsWatching => _watches.Count > 0;

    public bool IsResp3 => _settings.Exists(static setting => setting.Words is ["HELLO", "3"]);

    /// <summary>True if the client gets invalidations.</summary>
    public bool IsTracking =>
        IsResp3 && _settings.Exists(static setting => setting.Name.StartsWith("TRACKING", StringComparison.Ordinal));

    public SubscriberState Subscriber { get; } = new();

    /// <summary>True if it has grown beyond its bound.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>Notes a command that has succeeded.</summary>
    public void Set(string[] words)
    {
        Changes++;
        switch (words[0].ToUpperInvariant(), words.ElementAtOrDefault(1)?.ToUpperInvariant())
        {
            case ("AUTH", _):
                _login = words;
                break;
            case ("HELLO", not null):
                SetHello(words);
                break;
            case ("SELECT", _):
                _database = words[1];
                break;
            case ("RESET", _):
                _settings.RemoveAll(static setting => setting.Name.Split(' ')[0] is not ("SETINFO" or "FORWARD"));
                (_login, _database) = (null, "0");
                Subscriber.Clear();
                Unwatch();
                break;
            case ("CLIENT", "TRACKING") when words[2].Is("OFF"):
                _settings.RemoveAll(static setting => setting.Name.StartsWith("TRACKING", StringComparison.Ordinal));
                break;
            // These add to the earlier ones.
            case ("CLIENT", "TRACKING" or "CAPA") or ("CONSISTENCY", _):
                Replace(string.Join(' ', [words[1].ToUpperInvariant(), .. words[2..]]), words);
                break;
            case ("CLIENT", "SETINFO"):
                Replace($"SETINFO {words[2].ToUpperInvariant()}", words);
                break;
            case ("CLIENT" or "KVCLUSTER", { } subcommand):
                Replace(subcommand, words);
                break;
            case ("READONLY" or "READWRITE", _):
                Replace("READONLY", words);
                break;
        }
    }

    /// <inheritdoc cref="SubscriberState.Note"/>
    public void Note(PushKind kind, ReadOnlySpan<byte> value)
    {
        Changes += kind == PushKind.Confirmation ? 1 : 0;
        Subscriber.Note(kind, value);
    }

    /// <summary>Notes a SELECT that has been queued.</summary>
    public void Queue(string[] select) => _queuedDatabase = select[1];

    /// <summary>Ends a transaction, which has run or not.</summary>
    public void EndTransaction(bool hasRun)
    {
        if (hasRun && _queuedDatabase is { } database)
            Set(["SELECT", database]);
        Unwatch();
    }

    /// <summary>Notes a WATCH. Without marks, its transaction fails at another node.</summary>
    public void Watch(string[] words, ReadOnlySpan<byte> marks)
    {
        _watchBytes += marks.Length + words.Sum(SizeOf);
        IsTooLarge |= _watchBytes > MaxBytes;
        if (!IsTooLarge)
            _watches.Add((_database, Encoding.Latin1.GetString(marks), words));
    }

    public void Unwatch()
    {
        _watches.Clear();
        (_queuedDatabase, _watchBytes) = (null, 0);
    }

    /// <summary>Writes the commands that restore it, and returns their number.</summary>
    public int WriteTo(IBufferWriter<byte> output)
    {
        List<string[]> commands = _login is null ? [] : [_login];
        commands.AddRange(_settings.Select(static setting => setting.Words));
        var selected = "0";
        foreach (var (database, marks, words) in _watches)
        {
            Select(database);
            commands.AddRange(["KVMARKS", marks], words);
        }
        Select(_database);
        foreach (var words in commands)
            RequestWriter.Write(output, [.. words.Select(Encoding.Latin1.GetBytes)]);
        return commands.Count;

        void Select(string database)
        {
            if (database != selected)
                commands.Add(["SELECT", selected = database]);
        }
    }

    private void SetHello(string[] words)
    {
        Replace("HELLO", ["HELLO", words[1]]);
        for (var at = 2; at + 1 < words.Length; at += words[at].Is("AUTH") ? 3 : 2)
        {
            if (words[at].Is("AUTH"))
                _login = ["AUTH", .. words[(at + 1)..(at + 3)]];
            else
                Replace("SETNAME", ["HELLO", words[1], "SETNAME", words[at + 1]]);
        }
    }

    private void Replace(string name, string[] words)
    {
        _settings.RemoveAll(setting => setting.Name == name);
        IsTooLarge |= _settings.Append((Name: name, Words: words)).Sum(static s => s.Words.Sum(SizeOf)) > MaxBytes / 16;
        if (!IsTooLarge)
            _settings.Add((name, words));
    }

    private static long SizeOf(string word) => word.Length + 32L;
}
