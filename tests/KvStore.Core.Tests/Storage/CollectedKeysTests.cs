using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

public sealed class CollectedKeysTests
{
    private const long UsualBytes = 4 * 1024 * 1024;
    private const ulong Seed = 7;

    private readonly CollectedKeys _log = new(Seed);

    [Fact]
    public void A_key_is_either_found_or_the_log_says_that_it_is_incomplete()
    {
        Add(keys: 200_000);

        _log.Bytes.ShouldBe(UsualBytes);
        for (var clock = 1UL; clock <= 200_000; clock += 97)
            _log.HasAnySince(Key(clock), clock - 1).ShouldBe(_log.IsCompleteSince(Key(clock), clock - 1));
        _log.IsCompleteSince(Key(1), 100_000).ShouldBeTrue();
    }

    [Fact]
    public void A_restore_gets_a_longer_log_within_the_limit_until_it_has_been_silent_for_an_hour()
    {
        _log.Extend(2 * UsualBytes, elapsedMs: 0);
        Add(keys: 300_000);

        _log.Tick(3_599_999);
        _log.Bytes.ShouldBe(2 * UsualBytes);
        _log.HasAnySince(Key(100_000), 0).ShouldBeTrue();
        _log.Tick(3_600_000);
        _log.Bytes.ShouldBe(UsualBytes);
        _log.IsCompleteSince(Key(100_000), 99_999).ShouldBeFalse();
    }

    private static byte[] Key(ulong number) => BitConverter.GetBytes(number << 8);

    private void Add(ulong keys)
    {
        for (var clock = 1UL; clock <= keys; clock++)
            _log.Add(StorageKey.Hash(Key(clock), Seed), clock);
    }
}
