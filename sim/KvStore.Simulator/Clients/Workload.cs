using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Plans;
using Round = KvStore.Simulator.Clients.Generators.Round;

namespace KvStore.Simulator.Clients;

/// <summary>
/// Draws commands: all that a client may send, the frequent ones more often. What only an operator sends, and what ends
/// a membership, is left to the faults.
/// </summary>
internal sealed class Workload(WorkloadPlan plan, Random random)
{
    private readonly Ingredients _ingredients = new(plan, random);

    private LeaderCommands Leader => field ??= new(_ingredients);

    private CollectionCommands Collections => field ??= new(plan, _ingredients);

    private LockCommands Locks => field ??= new(_ingredients);

    /// <summary>The next round of a client at level leader.</summary>
    public Round DrawRound(int client, long nowMs, bool takesLocks = false)
    {
        (_ingredients.Client, _ingredients.NowMs) = (client, nowMs);
        if (takesLocks)
            return Locks.DrawRound();
        return plan.Collections
            ? _ingredients.InOneSlot(Collections.DrawRound)
            : Leader.DrawRound(() => Draw(client, nowMs));
    }

    /// <summary>
    /// What a client sends as one transaction at level linearizable: a few commands that are all about one key.
    /// </summary>
    public List<string[]> DrawTransaction(int client, long nowMs)
    {
        var drawn = new List<string[]>();
        for (var tries = 0; drawn.Count == 0 || (drawn.Count < 3 && tries < 50); tries++)
        {
            var next = Draw(client, nowMs);
            if (ScriptedCommand.HasOneKey(next) && (drawn.Count == 0 || next[1] == drawn[0][1]))
                drawn.Add(next);
        }
        return drawn;
    }

    /// <summary>Draws commands whose keys may stand in one transaction.</summary>
    public T InOneSlot<T>(Func<T> draw) => _ingredients.InOneSlot(draw);

    /// <summary>The next command of a client.</summary>
    /// <param name="client">Which client.</param>
    /// <param name="nowMs">The time by the clock of the machine that it is sent to, in Unix milliseconds.</param>
    public string[] Draw(int client, long nowMs)
    {
        _ingredients.Client = client;
        _ingredients.NowMs = nowMs;
        if (plan.FlushRarity > 0 && !_ingredients.IsInOneSlot && random.Next(plan.FlushRarity * 2) == 0)
            return [random.Next(4) == 0 ? "FLUSHDB" : "FLUSHALL"];
        if (plan.Fields && random.Next(4) > 0)
            return FieldCommands.Draw(_ingredients, withConditions: plan.Level != ConsistencyLevel.Quorum);
        if (plan.UsesLeader)
            return Leader.Draw();
        if (plan.Level == ConsistencyLevel.Linearizable)
            return ConditionalCommands.Draw(_ingredients);
        if (plan.Level != ConsistencyLevel.One)
            return VoterCommands.Draw(_ingredients);
        return random.Next(1_000) switch
        {
            < 300 => ["GET", _ingredients.Key()],
            < 500 => ["SET", _ingredients.Key(), _ingredients.Value()],
            < 690 => StringCommands.Draw(_ingredients),
            < 740 => CounterCommands.Draw(_ingredients),
            < 890 => ExpiryCommands.Draw(_ingredients),
            < 950 => KeyCommands.Draw(_ingredients),
            < 980 => _ingredients.IsModelled ? KeyCommands.Draw(_ingredients) : HashCommands.Draw(_ingredients),
            < 985 => Mistakes.Draw(_ingredients),
            < 998 => ConnectionCommands.Draw(_ingredients),
            _ => ServerCommands.Draw(_ingredients),
        };
    }
}
