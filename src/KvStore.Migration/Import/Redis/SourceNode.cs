using System.Text;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Redis;

/// <summary>A connection to one server of the source.</summary>
internal sealed class SourceNode : IDisposable
{
    /// <summary>Ends the search for databases on a proxy that accepts any SELECT.</summary>
    private const int MaxDatabases = 16 * 1024;

    /// <summary>Keys per SCAN: enough to hide the round trips, and about a millisecond of work.</summary>
    private const int ScanCount = 1000;

    private readonly NodeConnection _connection;
    private readonly TimeSpan _timeout;
    private readonly HashSet<string> _unavailable = [with(StringComparer.Ordinal)];
    private string _role = "the source";
    private int _selected;

    private SourceNode(NodeConnection connection, Endpoint endpoint, TimeSpan timeout) =>
        (_connection, Endpoint, _timeout) = (connection, endpoint, timeout);

    public Endpoint Endpoint { get; }

    /// <summary>The IP address and port that answered.</summary>
    public string Address => _connection.Address;

    /// <summary>Whether it is a node of Redis Cluster, and so has only some of the keys.</summary>
    public bool IsPartial { get; private set; }

    public NodeConnection Connection => _connection;

    public int Selected => _selected;

    public static async Task<SourceNode> OpenAsync(Endpoint endpoint, TimeSpan timeout, ServerRole? role = null)
    {
        role ??= ServerRole.Source;
        var connection = await NodeConnection.OpenAsync(endpoint, timeout);
        var node = new SourceNode(connection, endpoint, timeout) { _role = role.Name };
        try
        {
            var hello = await node.SendAsync("HELLO", "3");
            if (CodeOf(hello) == "NOAUTH")
                throw new NoConnectionException($"{role.Name} {endpoint} needs a password: {role.HowToLogIn}");
            // A KvStore node in cluster mode can be asked to answer for all groups.
            node.IsPartial = node.Check(hello, "HELLO").Find("mode")?.ToString() == "cluster"
                && (await node.SendAsync("KVCLUSTER", "FORWARD")).IsError;
            // Since Redis 7.2, this keeps the import from changing which keys are evicted.
            await node.SendAsync("CLIENT", "NO-TOUCH", "ON");
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Reads the target in the same way, on a connection that has database 0 selected.</summary>
    public static SourceNode OfTarget(NodeConnection connection, ConnectOptions options) =>
        new(connection, options.Endpoint!, options.Timeout) { _role = "the target" };

    /// <summary>The first word of an error; null for another reply.</summary>
    public static string? CodeOf(Reply reply) => reply.IsError ? reply.ToString().Split(' ')[0] : null;

    /// <summary>Sends a command. An error is returned like any reply.</summary>
    public async Task<Reply> SendAsync(params KvValue[] words) => (await SendAllAsync([words]))[0];

    /// <summary>Pipelines commands. Errors are returned like any reply.</summary>
    public Task<Reply[]> SendAllAsync(IEnumerable<KvValue[]> commands) =>
        new ReadBatch([.. commands]) { Server = _role }.SendAsync(_connection, _timeout);

    /// <summary>Sends a command without which the import cannot go on.</summary>
    /// <exception cref="FailedException">The server refused it.</exception>
    public async Task<Reply> AskAsync(params KvValue[] words) => Check(await SendAsync(words), words[0].ToString());

    /// <summary>Pipelines commands that must all succeed.</summary>
    public async Task<Reply[]> AskAllAsync(IEnumerable<KvValue[]> commands)
    {
        KvValue[][] all = [.. commands];
        var replies = await SendAllAsync(all);
        if (Array.FindIndex(replies, static reply => reply.IsError) is >= 0 and var at)
            Check(replies[at], $"{all[at][0]}");
        return replies;
    }

    /// <summary>Pipelines commands, each in its database. Errors are returned like any reply.</summary>
    public async Task<List<Reply>> SendAllAsync(IEnumerable<(int Database, KvValue[] Words)> commands)
    {
        var (all, selects) = (new List<KvValue[]>(), new HashSet<int>());
        foreach (var (database, words) in commands)
        {
            if (database != _selected && selects.Add(all.Count))
                all.Add(["SELECT", _selected = database]);
            all.Add(words);
        }
        var replies = await SendAllAsync(all);
        foreach (var at in selects)
            Check(replies[at], $"SELECT {all[at][1]}");
        return [.. replies.Where((_, i) => !selects.Contains(i))];
    }

    /// <summary>Sends a command that the server may lack or forbid. Returns null for an error.</summary>
    public async Task<Reply?> TryAsync(params KvValue[] words) =>
        await SendAsync(words) is { IsError: false } reply ? reply : null;

    /// <summary>
    /// Pipelines a command for each key, with null for each error. If the server lacks or forbids the command, it is
    /// not sent again.
    /// </summary>
    public async Task<Reply?[]> TryEachAsync(string command, IReadOnlyCollection<byte[]> keys)
    {
        if (_unavailable.Contains(command))
            return new Reply?[keys.Count];
        KvValue[] words = [.. command.Split(' ').Select(Encoding.ASCII.GetBytes)];
        var replies = await SendAllAsync(keys.Select(key => (KvValue[])[.. words, key]));
        if (Array.Exists(replies, IsAboutCommand))
            _unavailable.Add(command);
        return Array.ConvertAll(replies, static reply => reply.IsError ? null : reply);
    }

    /// <summary>Whether an error denies access to a key, rather than to the command.</summary>
    public static bool IsAboutKey(Reply error) =>
        CodeOf(error) == "NOPERM" && error.Bytes.Span.IndexOf(" to access "u8) >= 0;

    /// <summary>Returns the reply, or ends the import if it is an error.</summary>
    public Reply Check(Reply reply, string command) => CodeOf(reply) switch
    {
        null => reply,
        "MOVED" or "ASK" => throw new FailedException(
            $"the source {Endpoint} is moving slots or has failed over; import again when its cluster is stable"),
        _ => throw new FailedException($"{_role} {Endpoint} refused {command}: {reply}", reply),
    };

    public async Task SelectAsync(int database)
    {
        if (database != _selected)
            await AskAsync("SELECT", database);
        _selected = database;
    }

    /// <summary>The keys of a database, a page at a time.</summary>
    public async IAsyncEnumerable<byte[][]> ScanAsync(int database)
    {
        await SelectAsync(database);
        var recent = new RecentKeys();
        var cursor = "0";
        do
        {
            if ((await AskAsync("SCAN", cursor, "COUNT", ScanCount)).Items is not [var next, var page])
                throw new FailedException($"{_role} {Endpoint} sent an invalid reply to SCAN");
            cursor = next.ToString();
            yield return [.. page.Items.Select(static key => key.Bytes.ToArray()).Where(recent.TryAdd)];
        }
        while (cursor != "0");
    }

    /// <summary>The databases that may have keys, with their number if the server tells it.</summary>
    /// <param name="only">The one database to look at; null for all.</param>
    public async Task<List<(int Database, long Keys)>> DatabasesAsync(int? only)
    {
        List<(int, long)> databases = [];
        await SelectAsync(only ?? 0);
        do
        {
            if ((await TryAsync("DBSIZE"))?.Integer is var keys and not 0)
                databases.Add((_selected, keys ?? 0));
        }
        while (only is null && await TrySelectNextAsync());
        return databases;
    }

    /// <summary>Its cluster's primaries, from <c>CLUSTER SLOTS</c>: <c>{ first, last, primary, ... }</c>.</summary>
    public async Task<List<Endpoint>> PrimariesAsync()
    {
        const int slotCount = 16_384;
        var ranges = (await AskAsync("CLUSTER", "SLOTS")).Items;
        if (ranges.Any(static range => range.Items is not [_, _, { Items.Count: >= 2 }, ..])
            || ranges.Sum(static range => range.Items[1].Integer - range.Items[0].Integer + 1) < slotCount)
            throw new FailedException($"the source {Endpoint} is in a cluster in which some slots have no primary");
        return [.. ranges.Select(range => PrimaryOf(range.Items[2].Items)).Distinct()];
    }

    public void Dispose() => _connection.Dispose();

    private static bool IsAboutCommand(Reply reply) => CodeOf(reply) is "ERR" or "NOPERM"
        && !IsAboutKey(reply) && reply.ToString().Contains("command", StringComparison.OrdinalIgnoreCase);

    // INFO is not used: managed servers restrict it, and a KvStore node counts only its own group's keys there.
    private async Task<bool> TrySelectNextAsync()
    {
        var reply = await SendAsync("SELECT", _selected + 1);
        if (CodeOf(reply) == "NOPERM" && !IsPartial)
        {
            throw new UsageException(
                $"the source {Endpoint} does not let this user select database {_selected + 1}; "
                + "end the URL with /0 to import database 0 only");
        }
        if (CodeOf(reply) is "ERR" or "NOPERM")
            return false;
        Check(reply, "SELECT");
        return ++_selected < MaxDatabases;
    }

    private Endpoint PrimaryOf(IReadOnlyList<Reply> fields)
    {
        // An empty or unknown host means the host that was asked.
        var host = Encoding.UTF8.GetString(fields[0].Bytes.Span);
        var primary = Endpoint with { Host = host is "" or "?" ? Endpoint.Host : host, Port = (int)fields[1].Integer };
        return new AdvertisedNode(new(primary.Host, primary.Port), "").IsUsable(Address)
            ? primary
            : throw new FailedException($"the source {Endpoint} names a primary at the loopback address {primary}");
    }
}
