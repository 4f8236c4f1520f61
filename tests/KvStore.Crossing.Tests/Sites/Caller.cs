namespace KvStore.Crossing.Tests.Sites;

/// <summary>A connection to a node or to Redis.</summary>
/// <param name="exchange">Sends a pipeline, and returns its replies.</param>
/// <param name="connection">Closes it.</param>
internal sealed class Caller(Func<string[][], RespValue[]> exchange, IDisposable connection) : IDisposable
{
    /// <summary>The requests or the replies of one round trip must fit into a socket's buffer.</summary>
    private const int MaxCommands = 500;

    private const int MaxBytes = 1 << 20;

    public Caller(RedisConnection connection)
        : this(connection.CallAll, connection)
    {
    }

    public RespValue Call(params string[] command) => exchange([command])[0];

    /// <summary>Sends commands in as few pipelines as fit.</summary>
    public List<RespValue> CallAll(IEnumerable<string[]> commands)
    {
        List<RespValue> replies = [];
        List<string[]> pipeline = [];
        var bytes = 0L;
        foreach (var command in commands)
        {
            pipeline.Add(command);
            bytes += command.Sum(static word => word.Length);
            if (pipeline.Count < MaxCommands && bytes < MaxBytes)
                continue;
            replies.AddRange(exchange([.. pipeline]));
            (pipeline, bytes) = ([], 0);
        }
        replies.AddRange(pipeline.Count > 0 ? exchange([.. pipeline]) : []);
        return replies;
    }

    /// <summary>The fields of INFO.</summary>
    public Dictionary<string, string> Info() => Call("INFO").Text!.Split("\r\n")
        .Select(static line => line.Split(':', 2))
        .Where(static parts => parts.Length == 2)
        .ToDictionary(static parts => parts[0], static parts => parts[1], StringComparer.Ordinal);

    public void Dispose() => connection.Dispose();
}
