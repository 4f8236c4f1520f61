namespace KvStore.Client.Tests;

/// <summary>Three fake nodes, whose ids and session tokens are their names: n0, n1 and n2.</summary>
internal sealed class FakeCluster : IDisposable
{
    private readonly List<string> _log = [];

    public FakeCluster() => Nodes = [.. Enumerable.Range(0, 3).Select(Start)];

    public FakeNode[] Nodes { get; }

    public VirtualTime Time { get; } = new();

    /// <summary>The leader of each group.</summary>
    public string[] Leaders { get; set; } = ["n0"];

    /// <summary>Answers a line such as <c>n0: GET a</c>, or returns null for the usual answer.</summary>
    public Func<string, string?> Answer { get; set; } = static _ => null;

    /// <summary>The requests to all nodes in their order, except the questions for the leader.</summary>
    public IReadOnlyList<string> Log
    {
        get
        {
            lock (_log)
                return [.. _log];
        }
    }

    /// <summary>The reply of <c>KVCLUSTER SLOTS</c>. Nothing listens at its addresses.</summary>
    public static string Slots(params string[] leaders) => $"*{leaders.Length}\r\n"
        + string.Concat(leaders.Select(static (id, i) => $"*3\r\n:{i}\r\n:{i}\r\n*3\r\n+127.0.0.1\r\n:0\r\n+{id}\r\n"));

    /// <summary>A client of all nodes, which is connected to the first.</summary>
    public async Task<KvClient> ConnectAsync(string more = "")
    {
        var options = KvClientOptions.Parse($"{string.Join(',', Nodes.Select(static node => node.Endpoint))},{more}");
        (options.Time, options.ReplyTimeout) = (Time, TimeSpan.FromDays(1));
        var client = new KvClient(options);
        await Eventually.Holds(() => client.Endpoint is not null);
        return client;
    }

    /// <summary>Lets the client begin its next look for the leader.</summary>
    public async Task BeginLookAsync()
    {
        await UntilIdleAsync();
        Time.Advance(LeaderSearch.Interval);
    }

    /// <summary>Lets the time pass, and the client finish each look for the leader that falls into it.</summary>
    public async Task PassAsync(TimeSpan time)
    {
        for (var left = time; left > TimeSpan.Zero; left -= LeaderSearch.Interval)
            await BeginLookAsync();
        await UntilIdleAsync();
    }

    public Task UntilIdleAsync() => Eventually.Holds(() => Time.HasDelay(LeaderSearch.Interval));

    public void Dispose() => Array.ForEach(Nodes, static node => node.Dispose());

    private FakeNode Start(int number) => new(request =>
    {
        var line = $"n{number}: {request}";
        var answer = Answer(line) ?? request switch
        {
            "KVCLUSTER SLOTS" => Slots(Leaders),
            "KVCLUSTER MYID" or "SESSION" => $"+n{number}\r\n",
            _ => "+OK\r\n",
        };
        lock (_log)
        {
            if (!request.StartsWith("KVCLUSTER", StringComparison.Ordinal))
                _log.Add(line);
        }
        return answer;
    });
}
