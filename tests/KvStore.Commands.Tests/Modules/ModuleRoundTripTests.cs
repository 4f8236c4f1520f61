using System.Text;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Views.Modules;

namespace KvStore.Commands.Tests.Modules;

/// <summary>
/// Every module's value goes to Redis, gets an addition there, and comes back. Few machines have Redis's modules, so
/// the trips are recorded in hexadecimal: the payload that Redis took, and the one that it gave. To record them, set
/// KV_REDIS_MODULES to the files of RedisBloom and RedisTimeSeries, with a colon between them.
/// </summary>
public sealed class ModuleRoundTripTests : IDisposable
{
    private const int Additions = 40;

    /// <summary>Bloom filters in KvStore's layout have other hashes, and cannot be converted.</summary>
    private const byte OwnBloomKind = 1;

    private readonly TestStore _store = new();

    public static TheoryData<byte> Kinds =>
        [.. ModuleSample.All.Select(static sample => sample.Kind).Where(static kind => kind != OwnBloomKind)];

    public void Dispose() => _store.Dispose();

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_value_goes_to_Redis_and_comes_back_with_what_was_added_there(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        var path = Path.Combine(Repository.Root, $"tests/KvStore.Commands.Tests/Modules/Recorded/{kind}.txt");
        Ask(sample.Fill("k", Additions));
        var sent = _store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2];
        var addition = sample.Adding("k", Additions + 1);
        Ask(addition);
        var expected = Ask(sample.Reading("k"));
        if (Environment.GetEnvironmentVariable("KV_REDIS_MODULES") is { } modules)
            await File.WriteAllLinesAsync(path, [Hex(sent), Hex(await TravelAsync(modules, sent, addition))]);
        var recorded = await File.ReadAllLinesAsync(path);

        ModuleDump.IsOwn(Encoding.Latin1.GetBytes(sent)).ShouldBeFalse();
        Hex(sent).ShouldBe(recorded[0], "Redis has not seen this payload; record the trip again");
        var returned = Encoding.Latin1.GetString(Convert.FromHexString(recorded[1]));
        _store.Resp("RESTORE", "k", "0", returned, "REPLACE").ShouldBe("+OK\r\n");
        Ask(sample.Reading("k")).ShouldBe(expected);
    }

    private static async Task<string> TravelAsync(string modules, string payload, string addition)
    {
        using var redis = await RedisProcess.StartAsync(
            RedisProcess.Program8, [.. modules.Split(':').SelectMany(static file => (string[])["--loadmodule", file])]);
        redis.Call("RESTORE", "k", "0", payload).Text.ShouldBe("OK");
        redis.Call(addition.Split(' '));
        return redis.Call("DUMP", "k").Text.ShouldNotBeNull();
    }

    private static string Hex(string bytes) => Convert.ToHexStringLower(Encoding.Latin1.GetBytes(bytes));

    private string Ask(params string[] lines) => _store.Send(string.Join('\n', lines) + "\n");
}
