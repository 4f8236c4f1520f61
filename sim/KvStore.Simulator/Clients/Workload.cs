using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Clients;

/// <summary>
/// Draws commands: all that a client may send, the frequent ones more often. What only an operator sends, and what ends
/// a membership, is left to the faults.
/// </summary>
internal sealed class Workload(WorkloadPlan plan, Random random)
{
    /// <summary>A failure leaves all their outcomes unknown, and each slows the search for a linearization.</summary>
    private const int MaxJoinedRounds = 3;

    private readonly Ingredients _ingredients = new(plan, random);

    private LeaderCommands Leader => field ??= new(_ingredients);

    private CollectionCommands Collections => field ??= new(plan, _ingredients);

    private LockCommands Locks => field ??= new(_ingredients);

    private RenewalCommands Renewals => field ??= new(_ingredients);

    private MultiKeyCommands MultiKey => field ??= new(_ingredients);

    private IndexCommands Indexes => field ??= new(_ingredients, plan.FlushRarity);

    /// <summary>The next round of a client at level leader or above.</summary>
    public Round DrawRound(int client, long nowMs, WorkloadPlan own)
    {
        (_ingredients.Client, _ingredients.NowMs) = (client, nowMs);
        if (own.TakesLocks)
            return Locks.DrawRound();
        if (own.Renews)
            return Renewals.DrawRound();
        if (own.ChangesIndexes)
            return Indexes.DrawRound();
        if (DrawsOtherDatabase())
            return new(RoundKind.Pipeline, [DatabaseCommands.Draw(_ingredients)]);
        if (DrawsDocument())
            return new(RoundKind.Pipeline, [DocumentCommands.Draw(_ingredients), DocumentCommands.Draw(_ingredients)]);
        if (plan.HasWeakClients && random.Next(own.IsWeak ? 2 : 8) == 0)
            return _ingredients.InOneSlot(Collections.DrawOnMixed);
        if (DrawsBulk())
            return InOneSlot(() => new Round((RoundKind)random.Next(3), [DrawBulk(), DrawBulk(), DrawBulk()]));
        if (own.IsWeak)
            return new(RoundKind.Pipeline, [DrawRead()]);
        if (DrawsModule())
            return InOneSlot(() => new Round((RoundKind)random.Next(3), [DrawOnModule(), DrawOnModule()]));
        if (plan.HasMultiKeyHistories && random.Next(4) == 0)
            return _ingredients.InOneSlot(MultiKey.DrawRound);
        return plan.Collections
            ? _ingredients.InOneSlot(Collections.DrawRound)
            : Leader.DrawRound(() => Draw(client, nowMs));
    }

    /// <summary>A few rounds to send at once, in which most plain commands become transactions of their own.</summary>
    public IEnumerable<Round> DrawPipeline(int client, long nowMs, WorkloadPlan own) => Enumerable
        .Range(0, random.Next(1, MaxJoinedRounds + 1))
        .Select(_ => InOneSlot(() => DrawRound(client, nowMs, own)))
        .Where(static round => round.MayBeJoined)
        .SelectMany(round => round.Kind == RoundKind.Pipeline ? round.Commands.Select(DrawRoundOf) : [round]);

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
            return [random.Next(4) < (plan.Databases ? 3 : 1) ? "FLUSHDB" : "FLUSHALL"];
        if (DrawsOtherDatabase())
            return DatabaseCommands.Draw(_ingredients);
        if (plan.Chunks && random.Next(2) == 0)
            return ChunkCommands.Draw(_ingredients);
        if (plan.Fields && random.Next(4) > 0)
            return FieldCommands.Draw(_ingredients);
        if (plan.UsesLeader)
            return plan.IsStrong && random.Next(2) == 0 ? ConditionalCommands.Draw(_ingredients) : Leader.Draw();
        if (DrawsDocument())
            return DocumentCommands.Draw(_ingredients);
        if (DrawsModule())
            return DrawOnModule();
        if (plan is { Compounds: true, OneNode: false } && random.Next(4) == 0)
            return InOneSlot(() => CompoundCommands.Draw(_ingredients));
        if (DrawsBulk())
            return InOneSlot(DrawBulk);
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

    private Round DrawRoundOf(string[] command) =>
        new(random.Next(3) == 0 ? RoundKind.Pipeline : RoundKind.Transaction, [command]);

    private bool DrawsDocument() => plan is { Bulk: true, OneNode: false } && random.Next(6) == 0;

    private string[] DrawRead() => plan.HasMultiKeyHistories && random.Next(3) == 0 ? MultiKey.DrawRead()
        : plan.Collections ? Collections.DrawRead()
        : ["GET", _ingredients.AnyKey()];

    private bool DrawsBulk() => plan is { Bulk: true, OneNode: false } && random.Next(3) == 0;

    private string[] DrawBulk() => BulkCommands.Draw(_ingredients);

    private bool DrawsOtherDatabase() => plan.Databases && !_ingredients.IsInOneSlot && random.Next(6) == 0;

    private bool DrawsModule() => plan is { Modules: true, OneNode: false } && random.Next(2) == 0;

    private string[] DrawOnModule() => ModuleCommands.Draw(_ingredients);
}
