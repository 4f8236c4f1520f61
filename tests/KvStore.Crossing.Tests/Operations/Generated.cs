using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Random commands of one family, from the generators of the differential tests.</summary>
internal sealed record Generated(int Node, int Database, Type Family, int Seed, Wrapping Wrapping) : Request(Node)
{
    private const int Batches = 15;
    private const int StepsPerBatch = 12;

    /// <summary>The most that the generators' keys take.</summary>
    private const int DataBytes = 200_000;

    /// <summary>Only the differential tests correct Redis's counters of streams, and reset its libraries.</summary>
    private static readonly string[] Unsuited = ["Stream", "GroupLag", "Function", "Key"];

    public override IEnumerable<string> Features => [.. base.Features, Wrapping.ToString()];

    /// <summary>The generators whose replies are those of a version of Redis.</summary>
    public static IReadOnlyList<Type> FamiliesOf(string redis) =>
    [
        .. from type in typeof(CommandGenerator).Assembly.GetTypes()
           where type.IsSubclassOf(typeof(CommandGenerator)) && !type.IsAbstract
           where !Array.Exists(Unsuited, name => type.Name.StartsWith(name, StringComparison.Ordinal))
           let program = type.IsSubclassOf(typeof(Redis8Generator)) ? RedisProcess.Program8 : RedisProcess.Program
           where program == redis || type == typeof(JsonGenerator)
           orderby type.Name
           select type,
    ];

    public override void Send(Trial trial)
    {
        trial.Demand.Add(DataBytes);
        var random = new Random(Seed);
        var (family, keys) = ((CommandGenerator)Activator.CreateInstance(Family, random)!, new KeyGenerator(random));
        // Another family's values may differ from Redis's in their bytes or their order.
        trial.Replies.Run(Node, new(Database, [.. CommandGenerator.Keys.Select(static key => new Step("DEL", key))]));
        for (var batch = 0; batch < Batches; batch++)
        {
            var steps = Enumerable.Range(0, StepsPerBatch).Select(_ => (random.OneIn(8) ? keys : family).Next());
            var suited = steps.Where(step => IsSuited(step, trial.Plan)).ToList();
            trial.Replies.Run(Node, new(Database, suited, Wrapping) { Keys = CommandGenerator.Keys });
        }
    }

    protected override string Describe() =>
        $"{Family.Name} with seed {Seed} in database {Database}, in each {Wrapping} at n{Node + 1}";

    private bool IsSuited(Step step, Plan plan) => step switch
    {
        // In a small list, Redis 7.4 cuts such an index to 32 bits.
        { Arguments: ["LSET", _, { Length: > 10 }, _] } => false,
        // Without a source, Redis lets a user write a key that its patterns exclude.
        { Arguments: ["PFMERGE", _] } => !plan.IsConfined,
        // A page has all keys only in a small database.
        { Arguments: ["SCAN", ..] } => false,
        { InTransaction: true } => Wrapping == Wrapping.Transaction,
        // A script does not return the reply from which the oracle's command is made.
        { Replay: not null } => Wrapping != Wrapping.Script,
        _ => true,
    };
}
