using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Takes a snapshot, and on a real node with <c>kv.rdb.file</c> also writes that file.</summary>
internal sealed record Save(int Node) : Operation
{
    public override void Run(Trial trial)
    {
        trial.Deployment.Site.Await(
            () => trial.Deployment.Info(Node)["rdb_bgsave_in_progress"] == "0" ? null : "a snapshot does not end");
        var reply = trial.Deployment.Call(Node, "SAVE");
        var isBusy = reply.Text!.Contains("in progress", StringComparison.Ordinal);
        if (reply.IsError && !isBusy)
            throw new ViolationException(Rule.Procedures, $"SAVE: {reply}");
    }

    protected override string Describe() => $"SAVE at n{Node + 1}";
}

/// <summary>Kills all nodes, and starts them with other settings.</summary>
internal sealed record Reconfigure(SettingMix Settings) : Operation
{
    public override IEnumerable<string> Features => [.. base.Features, .. Settings.Values.Keys];

    public override void Run(Trial trial)
    {
        var deployment = trial.Deployment;
        trial.Data.FollowEvictions(duringWrites: false);
        foreach (var node in deployment.Running.ToList())
            deployment.Kill(node);
        // No operator turns cold values off if the data does not fit without them.
        if (Settings.HasColdValues || trial.Demand.FitsMachine(Settings))
            deployment.Settings = Settings;
        deployment.StartAll();
    }

    protected override string Describe() => $"kill all nodes, and start them with {Settings}";
}

/// <summary>Gives a node an empty disk, so that it joins again and loads all data from its peers.</summary>
internal sealed record Replace(int Node) : Operation
{
    public override void Run(Trial trial)
    {
        trial.Deployment.Kill(Node);
        trial.Deployment.Site.Wipe(Node);
        trial.Deployment.Start(Node);
    }

    protected override string Describe() => $"kill n{Node + 1}, and start it on an empty disk";
}

/// <summary>Spreads the slots evenly. A group without room may refuse or end that.</summary>
internal sealed record Rebalance : Operation
{
    public override void Run(Trial trial)
    {
        var deployment = trial.Deployment;
        deployment.Site.Await(
            () => Status(trial, "state").All(static state => state == "ready") ? null : "a group is not ready");
        trial.Evictions.AddRewrite();
        var reply = deployment.Call(0, "KVSHARDS", "START");
        deployment.Site.Await(() => Status(trial, "running").Single() == "0" ? null : "the rebalance does not end");
        var isBalanced = Status(trial, "slots").Distinct(StringComparer.Ordinal).Count() == 1;
        if (!isBalanced && !trial.IsNearLimit)
            throw new ViolationException(Rule.Procedures, $"{reply}, and then {Status(trial, "error").Single()}");
    }

    protected override string Describe() => "KVSHARDS START";

    private static IEnumerable<string?> Status(Trial trial, string field) =>
        FieldsOf(trial.Deployment.Call(0, "KVSHARDS", "STATUS"), field);

    private static IEnumerable<string?> FieldsOf(RespValue reply, string field) => (reply.Items ?? []).SelectMany(
        (item, at) => at % 2 == 1 && reply.Items![at - 1].Text == field ? [item.Text] : FieldsOf(item, field));
}
