using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

/// <summary>The shortcuts of the storage give the results of the general ways.</summary>
public sealed class ShortcutTests
{
    private readonly Random _random = new(TestSeed.Value);

    [Fact]
    public void A_short_copy_equals_a_move_at_any_length_and_overlap()
    {
        for (var i = 0; i < 5_000; i++)
        {
            var (bytes, from, to, length) = (new byte[200], _random.Next(100), _random.Next(100), i % 100);
            _random.NextBytes(bytes);
            byte[] expected = [.. bytes];
            Array.Copy(expected, from, expected, to, length);
            ShortCopy.Copy(bytes.AsSpan(from, length), bytes.AsSpan(to));
            Convert.ToHexString(bytes).ShouldBe(Convert.ToHexString(expected));
        }
    }

    [Fact]
    public void A_string_that_is_overwritten_in_place_equals_one_that_was_deleted_first()
    {
        using Keyspace direct = new(1), deleted = new(1);
        for (var clock = 2UL; clock < 2_000; clock += 2)
        {
            var value = new string((char)('a' + (clock % 26)), _random.Next(40) + (clock < 1_000 ? 0 : 1_000));
            var expiresAtMs = _random.Next(3) * 1_000;
            deleted.Delete("k", clock - 1);
            deleted.Put("k", value, clock, expiresAtMs);
            direct.Put("k", value, clock, expiresAtMs);
            StateOf(direct).ShouldBe(StateOf(deleted));
        }

        static string StateOf(Keyspace keys) => keys.TryGet("k"u8, out var entry)
            ? $"{Convert.ToHexString(entry.Value)} {entry.Version} {entry.ExpiresAtMs} {keys.Memory.Used} "
                + $"{keys.SlotDigest(Slot.Of("k"u8))} {keys.Live} {keys.Expiring} {keys.CountsOf(0)}"
            : "absent";
    }
}
