using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// Sends the same random commands to a store and to Redis 7.4 or 8, and compares the replies.
/// To repeat a failure, set <c>KV_SEED</c> to the seed that it prints.
/// </summary>
public sealed class DifferentialTests
{
    private const int StepsPerRun = 1000;

    private static readonly Dictionary<string, Type> Generators = typeof(CommandGenerator).Assembly.GetTypes()
        .Where(static type => type.IsSubclassOf(typeof(CommandGenerator)) && !type.IsAbstract)
        .ToDictionary(static type => type.Name, StringComparer.Ordinal);

    public static TheoryData<string> GeneratorNames =>
        [.. Generators.Keys.Where(static name => ProgramOf(name) == RedisProcess.Program)];

    public static TheoryData<string> Redis8GeneratorNames =>
        [.. Generators.Keys.Where(static name => ProgramOf(name) == RedisProcess.Program8)];

    [ProgramsTheory(RedisProcess.Program8)]
    [MemberData(nameof(Redis8GeneratorNames))]
    [Trait("Category", "Gate")]
    public async Task Newer_commands_get_the_replies_and_events_of_Redis_8(string generator)
    {
        await RunAsync(generator, seeds: 6);
        await RunAsync(generator, seeds: 1, comparesEvents: true);
        await RunAsync(generator, seeds: 1, isCold: true);
        await Random_commands_get_the_replies_of_Redis_through_a_follower_at_linearizable(generator);
    }

    [JsonModuleFact]
    [Trait("Category", "OptIn")]
    public async Task JSON_commands_get_the_replies_of_valkey_json_where_it_agrees_with_RedisJSON()
    {
        await RunAsync(nameof(JsonGenerator), seeds: 20);
        await Random_commands_get_the_replies_of_Redis_through_a_follower_at_linearizable(nameof(JsonGenerator));
    }

    [ProgramsTheory(RedisProcess.Program)]
    [MemberData(nameof(GeneratorNames))]
    [Trait("Category", "Gate")]
    public Task Random_commands_get_the_replies_of_Redis(string generator) => RunAsync(generator, seeds: 2);

    [ProgramsTheory(RedisProcess.Program)]
    [MemberData(nameof(GeneratorNames))]
    [Trait("Category", "Gate")]
    public Task Random_commands_get_the_replies_of_Redis_with_every_value_cold(string generator) =>
        RunAsync(generator, seeds: 1, isCold: true);

    [ProgramsTheory(RedisProcess.Program)]
    [MemberData(nameof(GeneratorNames))]
    [Trait("Category", "Slow")]
    public Task Many_more_seeds_get_the_replies_of_Redis(string generator) => RunAsync(generator, seeds: 100);

    [ProgramsTheory(RedisProcess.Program)]
    [MemberData(nameof(GeneratorNames))]
    [Trait("Category", "Slow")]
    public Task Random_commands_publish_the_keyspace_events_of_Redis(string generator) =>
        RunAsync(generator, seeds: 10, comparesEvents: true);

    [ProgramsTheory(RedisProcess.Program)]
    [MemberData(nameof(GeneratorNames))]
    [Trait("Category", "Gate")]
    public async Task Random_commands_get_the_replies_of_Redis_through_a_follower_at_linearizable(string generator)
    {
        using var redis = await StartPeerAsync(generator);
        using var lua = new Interpreters();
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings: null, lua.Create);
        // The generators expect the time of today.
        nodes.Net.NowMs = TestStore.StartMs;
        nodes.Run(10_000);
        var client = nodes.Connect("n3");
        client.Lines("CONSISTENCY linearizable").ShouldBe("OK");

        var protocol = ProtocolOf(generator, seed: 1);
        using var run = new DifferentialRun(redis, Generators[generator], TestSeed.Value, protocol, lua)
        {
            Client = client,
        };
        run.Run(StepsPerRun, comparesEvents: false);
        nodes.Net.CheckIdentical();
    }

    private static string ProgramOf(string generator) =>
        generator == nameof(JsonGenerator) ? RedisProcess.Valkey
        : Generators[generator].IsSubclassOf(typeof(Redis8Generator)) ? RedisProcess.Program8
        : RedisProcess.Program;

    // valkey-json lacks the shapes that RedisJSON has in RESP3.
    private static string ProtocolOf(string generator, int seed) =>
        seed % 2 == 0 || generator == nameof(JsonGenerator) ? "2" : "3";

    private static Task<RedisProcess> StartPeerAsync(string generator) => RedisProcess.StartAsync(
        ProgramOf(generator), generator == nameof(JsonGenerator) ? ["--loadmodule", JsonModuleFactAttribute.Path] : []);

    private static async Task RunAsync(string generator, int seeds, bool comparesEvents = false, bool isCold = false)
    {
        using var redis = await StartPeerAsync(generator);
        for (var seed = TestSeed.Value; seed < TestSeed.Value + seeds; seed++)
        {
            using var lua = new Interpreters();
            var protocol = ProtocolOf(generator, seed);
            using var run = new DifferentialRun(redis, Generators[generator], seed, protocol, lua, isCold);
            run.Run(StepsPerRun, comparesEvents);
        }
    }
}
