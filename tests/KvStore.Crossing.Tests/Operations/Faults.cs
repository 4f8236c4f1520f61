using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Kills a node, and starts it again.</summary>
/// <param name="Node">The node.</param>
/// <param name="Meanwhile">What its peers serve without it; null for nothing.</param>
internal sealed record Crash(int Node, Request? Meanwhile) : Operation
{
    public override IEnumerable<string> Features => base.Features.Concat(Meanwhile?.Features ?? []);

    public override void Run(Trial trial)
    {
        var deployment = trial.Deployment;
        deployment.Kill(Node);
        if (Meanwhile is not null && !trial.NeedsAllNodes)
        {
            deployment.Settle();
            CheckDoctor(trial);
            Meanwhile.Run(trial);
        }
        deployment.Start(Node);
    }

    protected override string Describe() =>
        $"kill and start n{Node + 1}{(Meanwhile is null ? "" : $"; meanwhile {Meanwhile}")}";

    private void CheckDoctor(Trial trial)
    {
        if (trial.Deployment.Site is ProcessSite site && site.Kv(trial.Deployment.PeerOf(Node), "doctor").ExitCode == 0)
            throw new ViolationException(Rule.Procedures, "the doctor is silent about a dead node");
    }
}

/// <summary>Cuts a node off while its clients write new keys, and heals that.</summary>
/// <param name="Fill">The writes, and their node.</param>
/// <param name="IsBrief">False if the partition lasts until the voters have forgotten the node.</param>
internal sealed record Partition(Fill Fill, bool IsBrief) : Operation
{
    public override IEnumerable<string> Features => [IsBrief ? "Partition" : "Return", .. Fill.Features];

    public override void Run(Trial trial)
    {
        var (deployment, node) = (trial.Deployment, Fill.Node);
        trial.Data.FollowEvictions(duringWrites: false);
        var before = Forgotten();
        deployment.Site.SetCutOff(node, isCutOff: true);
        // Until then, a leader's writes would wait for a majority under wait-for-copy = on.
        deployment.Site.Await(() => HasNoticed() ? null : "the node does not notice that it has no majority");
        trial.Replies.IsLocal = true;
        Fill.Send(trial);
        trial.Replies.IsLocal = false;
        if (!IsBrief)
            deployment.Site.Await(() => Forgotten() > before ? null : "the voters do not forget the node");
        var files = deployment.Figure(node, "set_aside_backups");
        deployment.Site.SetCutOff(node, isCutOff: false);
        deployment.Settle();
        // Without a log, a return that has no room for a second copy ends in a file. The oracles cannot follow that.
        var maySetAside = !deployment.Settings.IsDurable && !trial.Demand.FitsTwice(deployment.Settings);
        if (maySetAside && deployment.Figure(node, "set_aside_backups") > files)
            new Flush(node, Database: null).Run(trial);
        trial.Data.FollowEvictions(duringWrites: true);

        bool HasNoticed() => deployment.Call(node, "INFO", "doctor").Text!.Contains("reaches 1 of");

        long Forgotten() => deployment.ForgottenByPeerOf(node);
    }

    protected override string Describe() =>
        $"cut n{Fill.Node + 1} off{(IsBrief ? "" : " until it is forgotten")}; meanwhile {Fill}";
}

/// <summary>Flips a bit on the disk of the first node, so that its peers always have every value.</summary>
internal sealed record FlipBit(int Seed) : Operation
{
    public override void Run(Trial trial) => trial.Deployment.Site.FlipBit(node: 0, new(Seed));

    protected override string Describe() => "flip a bit on the disk of n1";
}

/// <summary>Makes many of a node's reads of cold values slow or wrong during a request.</summary>
internal sealed record BadReads(int Node, bool AreSlow, Request Meanwhile) : Operation
{
    public override IEnumerable<string> Features => [AreSlow ? "SlowReads" : "FailingReads", .. Meanwhile.Features];

    public override void Run(Trial trial)
    {
        var site = (SimulatedSite)trial.Deployment.Site;
        site.DisturbReads(Node, slow: AreSlow ? 0.02 : 0, bad: AreSlow ? 0 : 0.02);
        Meanwhile.Run(trial);
        site.DisturbReads(Node, slow: 0, bad: 0);
    }

    protected override string Describe() =>
        $"reads of n{Node + 1} {(AreSlow ? "are slow" : "fail")}; meanwhile {Meanwhile}";
}
