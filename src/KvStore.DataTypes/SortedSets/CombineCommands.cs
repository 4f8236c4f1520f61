using KvStore.Commands.Execution;
using KvStore.Core.Storage.Runs;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>ZUNION, ZINTER and ZDIFF, their STORE forms, and ZINTERCARD.</summary>
internal static class CombineCommands
{
    public static CommandMethod List(SetOperation operation) => (ref CommandContext context) =>
    {
        if (Combination.Read(ref context, operation, CombinationOutput.Members) is not { } combination)
            return;
        var members = combination.Compute(ref context);
        var layout = context.Reply.LayoutFor(combination.WithScores);
        var meter = default(ReplyMeter);
        do
        {
            context.Reply.BeginMembers(members.Count, layout);
            foreach (var (name, score) in members)
                context.Reply.Member(ref meter, name, score, layout);
        }
        while (meter.Restart(context.Reply));
    };

    public static CommandMethod Store(SetOperation operation) => (ref CommandContext context) =>
    {
        if (Combination.Read(ref context, operation, CombinationOutput.Key) is not { } combination)
            return;
        var members = combination.Compute(ref context);
        // A member of a plain set may leave no room for a score.
        foreach (var (name, _) in members)
        {
            if (!MemberCommands.Fits(ref context, name))
                return;
        }
        Store(ref context, members.ConvertAll(static member => (member.Name, Score.ToArray(member.Score))));
    };

    public static void CountIntersection(ref CommandContext context)
    {
        if (Combination.Read(ref context, SetOperation.Intersection, CombinationOutput.Count) is { } combination)
            context.Reply.Integer(combination.Intersect(ref context, result: null));
    }

    /// <summary>Replaces the key at an argument with these members, and replies with their number.</summary>
    public static void Store(ref CommandContext context, List<(byte[] Name, byte[] Value)> members, int key = 1)
    {
        using var batch = context.Keyspace.SortedSets.NewReplacement();
        members.ForEach(member => batch.Add(member.Name, member.Value));
        Store(ref context, batch, key);
    }

    /// <summary>The same for a batch.</summary>
    public static void Store(ref CommandContext context, MemberBatch members, int key = 1)
    {
        if (members.Count == 0)
            context.Keyspace.Delete(context[key]);
        else
            context.Keyspace.SortedSets.Replace(context[key], members, expiresAtMs: 0);
        context.Reply.Integer(members.Count);
    }
}
