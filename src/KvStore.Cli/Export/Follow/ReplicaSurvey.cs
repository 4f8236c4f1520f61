using KvStore.Client;
using KvStore.Core.Replication.Operations;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// The nodes' reports of each other. Every node acknowledges writes by itself, so a majority cannot vouch for the rest.
/// The source forwards the questions, since kv may reach no other node.
/// </summary>
internal sealed class ReplicaSurvey
{
    private readonly SourceNode _source;
    private readonly HashSet<string> _groups;
    private readonly HashSet<string> _asked = new(StringComparer.Ordinal);
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly HashSet<string> _answeredGroups = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SyncState> _states = new(StringComparer.Ordinal);

    private ReplicaSurvey(SourceNode source, IEnumerable<string> generations)
    {
        _source = source;
        _groups = [with(StringComparer.Ordinal), .. generations.Select(static generation => generation.Split(':')[0])];
    }

    /// <summary>Asks one node of each group, which is enough to learn of absent ones.</summary>
    /// <param name="source">Any node.</param>
    /// <param name="generations">Names the groups, as <see cref="SourcePosition.Generations"/> does.</param>
    public static async Task<ReplicaSurvey> OfGroupsAsync(SourceNode source, IEnumerable<string> generations)
    {
        var survey = new ReplicaSurvey(source, generations);
        await survey.AskAsync(node: null);
        if (!survey.HasAllGroups)
            await survey.AskOtherGroupsAsync();
        foreach (var group in survey._groups.Except(survey._answeredGroups, StringComparer.Ordinal))
            survey._states[$"group {group}"] = SyncState.Away;
        return survey;
    }

    /// <summary>Asks every node that any other lists. One that does not answer counts as away.</summary>
    public static async Task<ReplicaSurvey> OfAllNodesAsync(SourceNode source, IEnumerable<string> generations)
    {
        var survey = await OfGroupsAsync(source, generations);
        while (survey.Present.FirstOrDefault(node => !survey._asked.Contains(node)) is { } next)
            await survey.AskAsync(next);
        foreach (var silent in survey.Present.Except(survey._answered, StringComparer.Ordinal).ToList())
            survey._states[silent] = SyncState.Away;
        return survey;
    }

    /// <summary>The nodes that keep writes in a backup, because they could not merge them.</summary>
    public SortedSet<string> WithSetAsideData { get; } = new(StringComparer.Ordinal);

    private bool HasAllGroups => _answeredGroups.IsSupersetOf(_groups);

    private IEnumerable<string> Present =>
        _states.Where(static node => node.Value <= SyncState.Syncing).Select(static node => node.Key);

    /// <summary>The nodes for which this is the worst state reported, for a message; null if there is none.</summary>
    public string? NamesOf(SyncState state) =>
        Nodes(state) is [_, ..] nodes ? string.Join(", ", nodes) : null;

    /// <summary>Such as "n3 is absent"; null if no node is.</summary>
    public string? DescribeAbsence() => Nodes(SyncState.Away) switch
    {
        [] => null,
        [var node] => $"{node} is absent",
        var nodes => $"{string.Join(", ", nodes)} are absent",
    };

    private List<string> Nodes(SyncState state) =>
        [.. _states.Where(node => node.Value == state).Select(static node => node.Key)];

    private async Task AskOtherGroupsAsync()
    {
        var members = (await _source.AskAsync("KVCLUSTER", "SHOW")).Field("members").Items;
        foreach (var name in members.Select(static member => member.Text("name")))
        {
            var isKnown = _asked.Contains(name) || _states.ContainsKey(name);
            if (!HasAllGroups && !isKnown)
                await AskAsync(name);
        }
    }

    private async Task AskAsync(string? node)
    {
        if (node is not null)
            _asked.Add(node);
        if (await SendAsync(node, "INFO", "server", "cluster", "replication", "persistence") is not { } reply)
            return;
        var info = Servers.FieldsOf(reply);
        var (name, group) = (info["node_name"].First(), info["group"].First());
        _asked.Add(name);
        // A spare or a drained group has no keys.
        if (!_groups.Contains(group))
            return;
        if (info["set_aside_backups"].FirstOrDefault() is not (null or "0"))
            WithSetAsideData.Add(name);
        _answered.Add(name);
        _answeredGroups.Add(group);
        foreach (var (replica, state) in Parse(info["replica_states"].First()))
            _states[replica] = (SyncState)Math.Max((int)state, (int)_states.GetValueOrDefault(replica));
    }

    private static IEnumerable<(string Name, SyncState State)> Parse(string text) =>
        from pair in text.Split(',', StringSplitOptions.RemoveEmptyEntries)
        let at = pair.LastIndexOf('=')
        select (pair[..at], Enum.Parse<SyncState>(pair[(at + 1)..], ignoreCase: true));

    // Returns null if another node does not answer.
    private async Task<Reply?> SendAsync(string? node, params KvValue[] words)
    {
        if (node is null)
            return await _source.AskAsync(words);
        var reply = await _source.SendAsync(["KVCLUSTER", "ON", node, .. words]);
        var isSilent = SourceNode.CodeOf(reply) is "TIMEOUT" or "LOADING"
            || $"{reply}".StartsWith("ERR node ", StringComparison.Ordinal)
            || $"{reply}".StartsWith("ERR no node ", StringComparison.Ordinal);
        return isSilent ? null : _source.Check(reply, "KVCLUSTER ON");
    }
}
