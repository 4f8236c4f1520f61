namespace KvStore.Node.Tests.Store;

/// <summary>Clients see the state of the generator of scripts, which must not tell how keys are hashed.</summary>
public sealed class ScriptSeedTests : NodeSpec
{
    [Fact]
    public async Task The_random_numbers_of_scripts_do_not_begin_with_the_seed_of_the_hashes()
    {
        await using var fixture = await StartNodeAsync();
        // What the first number is when the generator, that of POSIX's lrand48, begins with the fixture's seed.
        var state = ((0x5678UL * 0x5DEECE66D) + 0xB) & 0xFFFF_FFFF_FFFF;
        var leaked = (long)((state >> 17) % 0x7FFFFFFF / (double)0x7FFFFFFF * 1_000_000) + 1;
        (await fixture.TalkAsync("EVAL 'return math.random(1000000)' 0\n")).ShouldNotBe($"{leaked}\n");
    }
}
