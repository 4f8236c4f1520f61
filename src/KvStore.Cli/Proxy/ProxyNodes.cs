using System.Collections.Concurrent;
using KvStore.Cli.Printing;
using KvStore.Client;

namespace KvStore.Cli.Proxy;

/// <summary>
/// Finds the leader among a proxy's nodes, and leads the connections there. That only saves a hop, so it may be wrong.
/// </summary>
internal sealed class ProxyNodes(KvClientOptions options, Terminal terminal) : INodeChoice
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<ResumingStream, bool> _streams = new();
    private readonly NodeProbe[] _probes = [.. options.Endpoints.Select(node => new NodeProbe(node, options))];
    private readonly Lock _gate = new();
    private volatile NodeProbe? _leader;
    private bool _hasToldRefusal;
    private readonly Dictionary<(KvEndpoint From, KvEndpoint? To), long> _reportedAt = [];

    public int Count => _probes.Length;

    public bool ReconnectsItself => false;

    public bool ChecksNodes => false;

    /// <summary>Where a new connection begins.</summary>
    public KvEndpoint Preferred => (_leader ?? Array.Find(_probes, static probe => probe.Answers) ?? _probes[0]).Node;

    public void Add(ResumingStream stream) => _streams[stream] = true;

    public void Remove(ResumingStream stream) => _streams.TryRemove(stream, out _);

    public KvEndpoint After(KvEndpoint last, bool mayStay)
    {
        if (mayStay)
            return _leader?.Node ?? last;
        var at = options.Endpoints.IndexOf(last);
        var others = Enumerable.Range(at + 1, Count).Select(i => _probes[i % Count]).ToList();
        return (others.Find(static probe => probe.Answers) ?? others[0]).Node;
    }

    public Task CheckAsync(KvEndpoint node, CancellationToken cancellation) => Task.CompletedTask;

    // All connections have the same to say.
    public void OnFailOver(FailOver failOver)
    {
        var text = $"kv: left {failOver.From} ({failOver.Cause}); "
            + (failOver.To is { } to ? $"went on at {to}" : "no node took over");
        var way = (failOver.From, failOver.To);
        lock (_gate)
        {
            if (_reportedAt.TryGetValue(way, out var at) && terminal.Time.GetElapsedTime(at) < options.FailOverTimeout)
                return;
            _reportedAt[way] = terminal.Time.GetTimestamp();
            terminal.WriteError($"{text} after {failOver.Pause.TotalMilliseconds:0} ms");
        }
    }

    /// <summary>Asks the nodes twice a second.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(Interval, terminal.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await LookAsync(stop);
        }
        foreach (var probe in _probes)
            probe.Dispose();
    }

    /// <summary>Asks the nodes once.</summary>
    public async Task LookAsync(CancellationToken stop)
    {
        await Task.WhenAll(_probes.Select(probe => probe.AskAsync(stop)));
        if (!_hasToldRefusal && Array.Find(_probes, static probe => probe.Refusal is not null) is { } refused)
        {
            _hasToldRefusal = true;
            terminal.WriteError($"kv: cannot ask {refused.Node} for its leader, so commands may take a further hop: "
                + $"{refused.Refusal}. Give a login with --user and --password-file");
        }
        // A deposed leader may be the only one that still names itself.
        var leader = _probes.Where(static probe => probe.Leads).MaxBy(CountFollowers);
        (var former, _leader) = (_leader, leader);
        if (leader is null)
            return;
        foreach (var probe in _probes)
            probe.Strays = probe.Leaders.Contains(leader.Id) ? 0 : probe.Strays + 1;
        foreach (var stream in _streams.Keys)
            Guide(stream, leader, isNew: leader != former);
    }

    private int CountFollowers(NodeProbe leader) => _probes.Count(probe => probe.Leaders.Contains(leader.Id));

    private void Guide(ResumingStream stream, NodeProbe leader, bool isNew)
    {
        var own = Array.Find(_probes, probe => probe.Node == stream.Endpoint)!;
        stream.WantsToMove = own != leader && !own.Leads;
        // The kernel of a frozen process keeps its connections alive.
        if (isNew && own != leader && !own.Answers && !stream.IsRecovering)
            stream.Interrupt("it does not answer, and another node leads", mayStay: true);
        // A subscriber sends nothing that would be refused. One look may fall into a change of leader.
        else if (own.Strays > 1 && stream is { IsSubscribed: true, IsRecovering: false })
            stream.Interrupt("it does not follow the leader", mayStay: true);
    }
}
