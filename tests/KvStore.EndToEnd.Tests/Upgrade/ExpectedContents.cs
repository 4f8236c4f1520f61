using System.Text;
using System.Text.Json;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>A fixture's <c>expected.json</c>. Each character of a key, field or value is one byte (Latin-1).</summary>
internal sealed record ExpectedContents(
    IReadOnlyList<ExpectedContents.Entry> Keys,
    IReadOnlyList<ExpectedContents.AbsentKey> Absent,
    IReadOnlyList<string>? AclList,
    IReadOnlyDictionary<string, string> Passwords,
    string? Function = null,
    string? Index = null,
    string? Moment = null)
{
    private const int DefaultDatabases = 16;

    private static readonly string[] SeriesFields = ["labels", "rules", "sourceKey", "retentionTime"];

    private static readonly JsonSerializerOptions Json =
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>The <c>--set</c> flags that the fixture's nodes had.</summary>
    public string[] Flags { get; init; } = [];

    public static ExpectedContents Read(string file)
    {
        var root = JsonElement.Parse(File.ReadAllBytes(file));
        return root.GetProperty("keys").ValueKind == JsonValueKind.Object
            ? KeyListing.Read(root)
            : root.Deserialize<ExpectedContents>(Json)!;
    }

    /// <summary>Asserts that a node has exactly these keys, in every database, the function and the index.</summary>
    public async Task ShouldMatchKeysAsync(int port)
    {
        await using var connection = await ConnectAsync(port);
        if (Function is not null)
            (await connection.ExecuteAsync("FCALL", Function, 0)).Integer.ShouldBe(7);
        if (Index is not null)
        {
            var found = await connection.ExecuteAsync("FT.SEARCH", Index, "run @price:[5 5]", "NOCONTENT");
            (found.Find("total_results") ?? found.Items[0]).Integer.ShouldBe(3);
        }
        var databases = Math.Max(DefaultDatabases, Keys.Max(static entry => entry.Db) + 1);
        for (var db = 0; db < databases; db++)
        {
            await connection.ExecuteAsync("SELECT", db);
            var expected = Keys.Where(entry => entry.Db == db).ToList();
            var names = await connection.ExecuteAsync("KEYS", "*");
            names.Items.Select(Text).ShouldBe(expected.Select(static entry => entry.Key), ignoreOrder: true);
            foreach (var entry in expected)
                await ShouldMatchAsync(connection, entry);
            foreach (var absent in Absent.Where(absent => absent.Db == db))
                Text(await connection.ExecuteAsync("TYPE", Bytes(absent.Key))).ShouldBe("none", absent.Key);
        }
    }

    /// <summary>Asserts that a node has exactly these users, and that each needs its password.</summary>
    public async Task ShouldMatchUsersAsync(int port)
    {
        await using var connection = await ConnectAsync(port);
        if (AclList is not null)
            (await connection.ExecuteAsync("ACL", "LIST")).Items.Select(Text).ShouldBe(AclList);
        (await connection.ExecuteAsync("ACL", "USERS")).Items.Select(Text)
            .ShouldBe(Passwords.Keys.Append("default"), ignoreOrder: true);
        foreach (var (user, password) in Passwords)
        {
            var refusal = await Should.ThrowAsync<KvErrorException>(connection.ExecuteAsync("AUTH", user, "wrong"));
            refusal.Code.ShouldBe("WRONGPASS");
            Text(await connection.ExecuteAsync("AUTH", user, password)).ShouldBe("OK", user);
        }
    }

    private static Task<KvConnection> ConnectAsync(int port) =>
        KvConnection.OpenAsync(
            new KvEndpoint("127.0.0.1", port),
            new KvClientOptions { ReplyTimeout = ProductProcess.Patience });

    private static async Task ShouldMatchAsync(KvConnection connection, Entry entry)
    {
        var key = Bytes(entry.Key);
        var where = $"'{entry.Key}' in database {entry.Db} at {connection.Endpoint}";
        Text(await connection.ExecuteAsync("TYPE", key)).ShouldBe(entry.Type, where);
        (await connection.ExecuteAsync("PEXPIRETIME", key)).Integer.ShouldBe(entry.ExpiresAtMs, where);
        if (entry.Groups is not null)
            (await ReadGroupsAsync(connection, key)).ShouldBe(entry.Groups, where);
        if (entry.Series is not null)
        {
            var info = await connection.ExecuteAsync("TS.INFO", key);
            SeriesFields.SelectMany(field => Flatten(info.Find(field)!)).ShouldBe(entry.Series, where);
        }
        if (entry.Reads is not null)
        {
            foreach (var read in entry.Reads)
            {
                var reply = await connection.ExecuteAsync([.. read.Command.Select(Bytes)]);
                Flatten(reply).ShouldBe(read.Reply, ignoreOrder: entry.Type == "set", where);
            }
            return;
        }
        if (entry.Fields is null)
        {
            var value = string.Concat(Enumerable.Repeat(entry.Value, entry.Repeat));
            Text(await connection.ExecuteAsync("GET", key)).ShouldBe(value, where);
            return;
        }
        var fields = (await connection.ExecuteAsync("HGETALL", key)).Items.Chunk(2)
            .Select(static pair => KeyValuePair.Create(Text(pair[0]), Text(pair[1])));
        fields.ShouldBe(entry.Fields, ignoreOrder: true, where);
        foreach (var (field, deadline) in entry.Fields.Keys.Zip(entry.FieldDeadlines ?? []))
            Flatten(await connection.ExecuteAsync("HPEXPIRETIME", key, "FIELDS", 1, field)).ShouldBe([deadline], where);
    }

    private static async Task<List<string>> ReadGroupsAsync(KvConnection connection, byte[] key)
    {
        var words = new List<string>();
        foreach (var group in (await connection.ExecuteAsync("XINFO", "GROUPS", key)).Items)
        {
            foreach (var field in (string[])["name", "consumers", "pending", "last-delivered-id"])
                words.AddRange([field, .. Flatten(group.Find(field)!)]);
            var name = Bytes(Text(group.Find("name")!));
            var pending = await connection.ExecuteAsync("XPENDING", key, name, "-", "+", int.MaxValue);
            // The third item is the idle time, which grows.
            words.AddRange(pending.Items.SelectMany(static p => Flatten(p).Where(static (_, index) => index != 2)));
        }
        return words;
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static string Text(Reply reply) => Encoding.Latin1.GetString(reply.Bytes.Span);

    private static IEnumerable<string> Flatten(Reply reply) => reply.Kind switch
    {
        ReplyKind.Integer or ReplyKind.Boolean => [$"{reply.Integer}"],
        ReplyKind.Array or ReplyKind.Set or ReplyKind.Map => reply.Items.SelectMany(Flatten),
        _ => [Text(reply)],
    };

    /// <summary>
    /// A string, whose value is repeated <c>Repeat</c> times, a hash, or another type, which <c>Reads</c> describes.
    /// An expiry of -1 is none. <c>Groups</c> lists a stream's groups, each followed by its pending entries.
    /// <c>Series</c> lists a time series' labels, rules, source and retention.
    /// </summary>
    internal sealed record Entry(
        int Db,
        string Key,
        string Type,
        long ExpiresAtMs = -1,
        string? Value = null,
        int Repeat = 1,
        IReadOnlyDictionary<string, string>? Fields = null,
        IReadOnlyList<ExpectedRead>? Reads = null,
        IReadOnlyList<string>? Groups = null,
        IReadOnlyList<string>? FieldDeadlines = null,
        IReadOnlyList<string>? Series = null);

    /// <summary>A command and its reply, with nested arrays flattened.</summary>
    internal sealed record ExpectedRead(IReadOnlyList<string> Command, IReadOnlyList<string> Reply);

    /// <summary>A key that was deleted, flushed or has expired.</summary>
    internal sealed record AbsentKey(int Db, string Key);
}
