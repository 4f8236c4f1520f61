using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>
/// Sends commands to a node, and then those that it has not refused to the oracle. So the next audit shows whether a
/// refused command has changed anything.
/// </summary>
internal sealed class ReplyJudge(Plan plan, Deployment deployment, Oracles oracles, Demand demand, DataJudge data)
{
    /// <summary>A request for less than this part of the memory must not be refused for its size.</summary>
    private const int LightPart = 64;

    public static IReadOnlyList<string> ConfinedUser { get; } =
        ["ACL", "SETUSER", "app", "on", "nopass", "~d*", "~{d*", "~k[0-2]", "+@all", "-@admin"];

    /// <summary>The replies that were compared, and the commands that were refused at a limit.</summary>
    public (long Compared, long Refused) Counts { get; private set; }

    /// <summary>True while clients write to a node that is cut off.</summary>
    public bool IsLocal { get; set; }

    public static string Describe(string[] command, RespValue ours, RespValue theirs) =>
        $"{Replies.Describe(command)}\n  the node:   {Replies.Describe(ours)}\n  the oracle: {Replies.Describe(theirs)}"
        + Replies.DescribeDifference(ours, theirs);

    /// <summary>Runs a batch. Returns false if any of it was refused.</summary>
    public bool Run(int node, Batch batch)
    {
        List<RespValue> replies;
        using (var client = Connect(node, batch.Database))
            replies = batch.SendTo(client);
        var accepted = batch.Steps.Zip(replies).Where(pair => !IsRefused(batch, pair.First, pair.Second)).ToList();
        Counts = (Counts.Compared, Counts.Refused + replies.Count - accepted.Count);
        var repeated = accepted.ConvertAll(static pair => ForOracle(pair.First, pair.Second));
        using var oracle = LogIn(oracles.Connect(batch.Database));
        var expected = (batch with { Steps = repeated.ConvertAll(static pair => pair.Step) }).SendTo(oracle);
        // An eviction may have come between any two commands.
        if (!data.HasEvicted)
            Compare(repeated, expected, batch.Wrapping);
        return accepted.Count == replies.Count;
    }

    private static (Step Step, RespValue Reply) ForOracle(Step step, RespValue reply) =>
        !reply.IsError && step.Replay?.Invoke(step.Arguments, reply) is { } replay
            ? (new(replay.Arguments), replay.Expected)
            : (step, reply);

    private void Compare(List<(Step Step, RespValue Reply)> steps, List<RespValue> expected, Wrapping wrapping)
    {
        foreach (var ((step, ours), theirs) in steps.Zip(expected))
        {
            var isStatus = wrapping == Wrapping.Script || ours.IsError || theirs.IsError;
            var areSame = isStatus
                ? Replies.AreSame(ours, theirs)
                : Replies.AreSame(step.Normalize(ours), step.Normalize(theirs));
            if (!areSame)
                throw new ViolationException(Rule.Replies, Describe(step.Arguments, ours, theirs));
        }
        Counts = (Counts.Compared + steps.Count, Counts.Refused);
    }

    private bool IsRefused(Batch batch, Step step, RespValue reply)
    {
        if (plan.Groups > 1 && Replies.IsAcrossGroups(reply))
            return true;
        if (!Replies.IsRefusal(reply))
            return false;
        var what = $"{Replies.Describe(step.Arguments)}: {Replies.Describe(reply)}";
        if (batch.IsDeletion)
            throw new ViolationException(Rule.Deletions, what);
        var isLight = batch.WeightBytes < plan.Scale.MemoryBytes / LightPart;
        if (isLight && !demand.IsNearLimit(deployment.Settings))
            throw new ViolationException(Rule.Replies, $"refused far from any limit: {what}");
        return true;
    }

    private Caller Connect(int node, int database)
    {
        var client = deployment.Site.Connect(deployment.RunningOr(node));
        client.Call("SELECT", $"{database}").IsError.ShouldBeFalse();
        if (IsLocal)
            client.Call("CONSISTENCY", "one").IsError.ShouldBeFalse();
        return LogIn(client);
    }

    private Caller LogIn(Caller client)
    {
        if (plan.IsConfined)
            client.Call("AUTH", "app", "any").Text.ShouldBe("OK");
        return client;
    }
}
