using KvStore.Crossing.Tests.Judging;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>One size of a <see cref="ForeignFile"/>.</summary>
/// <param name="FreeShare">The free space that the file leaves, in times the node's data.</param>
/// <param name="Meanwhile">What a client sends then, beside one small write; null for nothing.</param>
internal sealed record FileStage(double FreeShare, Request? Meanwhile)
{
    public override string ToString() =>
        $"until {FreeShare} times the data is free{(Meanwhile is null ? "" : $"; meanwhile {Meanwhile}")}";
}

/// <summary>Another program's file appears on disks, grows, and is removed.</summary>
/// <param name="Node">The node of the disk; null for all.</param>
/// <param name="Stages">The sizes of the file.</param>
internal sealed record ForeignFile(int? Node, IReadOnlyList<FileStage> Stages) : Operation
{
    private const string ProbeKey = "d:probe";

    /// <summary>The file leaves this part of the memory's size, since a deletion needs some room in the log.</summary>
    private const int LeastFreePart = 16;

    /// <summary>A node waits up to 10 s for a file system to free space. Then another may have to lead.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(15);

    public override IEnumerable<string> Features =>
        base.Features.Concat(Stages.SelectMany(static stage => stage.Meanwhile?.Features ?? []));

    public override void Run(Trial trial)
    {
        var (deployment, site) = (trial.Deployment, trial.Deployment.Site);
        int[] nodes = Node is { } only ? [only] : [.. deployment.Running];
        trial.Data.FollowEvictions(duringWrites: false);
        var isMinority = Node is not null && trial.Plan.GroupSize > 1;
        (deployment.Aside, trial.Demand.HasLostRoom) = (isMinority ? Node : null, !isMinority);
        foreach (var stage in Stages)
        {
            var fileBytes = Array.ConvertAll(nodes, node => site.FillDisk(node, FreeBytes(trial, node, stage)));
            site.Hold(NoticeTime);
            if (!isMinority || !trial.NeedsAllNodes)
                Serve(trial, stage);
            if (isMinority)
                AwaitStepAside(trial, nodes[0], roomBytes: trial.Plan.DiskOf(nodes[0]) - fileBytes[0]);
        }
        Array.ForEach(nodes, site.ClearDisk);
        site.Hold(NoticeTime);
        deployment.Settle();
        trial.Data.FollowEvictions(duringWrites: false);
        (deployment.Aside, trial.Demand.HasLostRoom) = (null, false);
        deployment.Settle();
        foreach (var node in nodes)
            new Probe(node).Run(trial);
    }

    protected override string Describe() =>
        $"a file on {(Node is null ? "each disk" : $"the disk of n{Node + 1}")} grows"
        + string.Concat(Stages.Select(static stage => $"\n       {stage}"));

    private static long FreeBytes(Trial trial, int node, FileStage stage) => Math.Max(
        (long)(stage.FreeShare * trial.Deployment.Figure(node, "disk_data_bytes")),
        trial.Plan.Scale.MemoryBytes / LeastFreePart);

    private void Serve(Trial trial, FileStage stage)
    {
        trial.Deployment.Settle();
        new Probe(Node ?? 0).Run(trial);
        if (trial.Deployment.Aside is { } node)
            ProbeAside(trial, node);
        stage.Meanwhile?.Run(trial);
    }

    private static void AwaitStepAside(Trial trial, int node, long roomBytes) => trial.Deployment.Site.Await(() =>
    {
        var hasLostRoom = trial.Deployment.Figure(node, "disk_data_bytes") > roomBytes / 4;
        var isLeader = trial.Deployment.Info(node)["is_leader"] == "1";
        return hasLostRoom && isLeader ? $"n{node + 1} leads without room" : null;
    });

    // It may refuse its own clients' writes, but no deletion. Once forgotten, it may be loading instead.
    private static void ProbeAside(Trial trial, int node)
    {
        if (trial.Deployment.Info(node)["loading"] == "1")
            return;
        var write = trial.Deployment.Call(node, "SET", ProbeKey, "x");
        if (write.IsError && !Replies.IsRefusal(write))
            throw new ViolationException(Rule.Replies, $"SET at n{node + 1}: {Replies.Describe(write)}");
        if (trial.Deployment.Call(node, "DEL", ProbeKey) is { IsError: true } refusal)
            throw new ViolationException(Rule.Deletions, $"DEL at n{node + 1}: {Replies.Describe(refusal)}");
        trial.Deployment.Site.Await(() =>
            trial.Deployment.Call(trial.Deployment.RunningOr(node), "EXISTS", ProbeKey).Text == "0"
                ? null
                : $"a deletion at n{node + 1} does not reach its peers");
    }

    private sealed record Probe(int Node) : Request(Node)
    {
        public override void Send(Trial trial)
        {
            trial.Evictions.AddWrites(commands: 1);
            trial.Replies.Run(Node, new(Database: 0, [new("SET", ProbeKey, "x")]));
            trial.Replies.Run(Node, new(Database: 0, [new("DEL", ProbeKey)]) { IsDeletion = true });
        }

        protected override string Describe() => $"SET and DEL at n{Node + 1}";
    }
}

/// <summary>A node is away while its peers, which may be larger, are written to. Then it returns.</summary>
/// <param name="Node">The node.</param>
/// <param name="IsCutOff">False if it is killed instead.</param>
/// <param name="IsBrief">False if the writes wait until the voters have forgotten it, and so its bound.</param>
/// <param name="Meanwhile">The writes.</param>
internal sealed record Absence(int Node, bool IsCutOff, bool IsBrief, Request Meanwhile) : Operation
{
    /// <summary>A load that ignores the node's limits reaches them in this time.</summary>
    private static readonly TimeSpan LoadTime = TimeSpan.FromSeconds(30);

    /// <summary>A node binds its peers only once its first reports have reached them.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(2);

    public override IEnumerable<string> Features => base.Features.Concat(Meanwhile.Features);

    public override void Run(Trial trial)
    {
        var deployment = trial.Deployment;
        if (trial.NeedsAllNodes)
            return;
        trial.Data.FollowEvictions(duringWrites: false);
        var before = deployment.ForgottenByPeerOf(Node);
        if (IsCutOff)
            deployment.CutOff(Node);
        else
            deployment.Kill(Node);
        if (!IsBrief)
            deployment.Site.Await(() => IsForgotten() ? null : "the voters do not forget the node");
        deployment.Settle();
        Meanwhile.Run(trial);
        var mayBeOutgrown = IsForgotten() && !trial.Demand.FitsSmallestNode(deployment.Settings);
        if (IsCutOff)
            deployment.Reconnect(Node);
        else
            deployment.Start(Node);
        if (mayBeOutgrown)
            MakeRoom(trial);

        bool IsForgotten() => deployment.ForgottenByPeerOf(Node) > before;
    }

    protected override string Describe() => $"n{Node + 1} is {(IsCutOff ? "cut off" : "killed")}"
        + $"{(IsBrief ? "" : " and forgotten")}, and returns; meanwhile {Meanwhile}";

    // The node must stay alive and serve no part of the data, until its operator has deleted enough.
    private void MakeRoom(Trial trial)
    {
        var (deployment, peer) = (trial.Deployment, trial.Deployment.PeerOf(Node));
        deployment.Aside = Node;
        deployment.Site.Hold(LoadTime);
        deployment.Site.Await(() => IsLoading() || Digest(Node) == Digest(peer)
            ? null
            : $"n{Node + 1} neither has the data nor answers LOADING");
        new Flush(peer, Database: null).Run(trial);
        deployment.Aside = null;
        deployment.Settle();
        deployment.Site.Hold(ReportTime);

        bool IsLoading() => deployment.Call(Node, "DBSIZE").Text!.StartsWith("LOADING", StringComparison.Ordinal);

        string? Digest(int node) => deployment.Call(node, "DEBUG", "DIGEST").Text;
    }
}
