using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Collections;
using KvStore.Core.Undo;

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
    public void A_long_list_is_written_alike_under_an_undo_log_which_takes_the_general_way()
    {
        using Keyspace quick = new(1), general = new(1);
        var (undo, head, tail) = (new UndoLog(general), 50_000, 50_000);
        for (var clock = 1UL; clock < 20_000; clock++)
        {
            var pops = head < tail && _random.Next(4) < (clock < 8_000 ? 1 : 3);
            var at = _random.Next(20) switch
            {
                0 => _random.Next(head - 2, tail + 2),
                < 10 => pops ? head++ : --head,
                _ => pops ? --tail : tail++,
            };
            var name = TestMembers.NameOf(KeyType.List, $"{at}");
            var (value, ownMs) = (pops ? null : new string('7', _random.Next(250)), _random.Next(50) == 0 ? 9 : 0);
            quick.Write(name, value, clock, ownMs);
            undo.Begin();
            general.Write(name, value, clock, ownMs);
            undo.Commit();
            if (clock % 250 != 0)
                continue;
            StateOf(quick).ShouldBe(StateOf(general));
            quick.CollectAll(clock - 100).ShouldBe(general.CollectAll(clock - 100));
        }

        static string StateOf(Keyspace keys) =>
            $"{keys.Digest()} {keys.Count} {keys.Live} {keys.Expiring} {keys.CountsOf(0)} {keys.NewestVersion("k"u8)} "
            + $"{keys.CountMembers("k"u8)} {keys.Memory.Used} {string.Concat(keys.Open().GetEnumerator().Texts())}";
    }

    [Fact]
    public void An_element_that_is_copied_within_its_page_is_reported_as_written()
    {
        using var keys = new Keyspace(1);
        keys.Fill(KeyType.List, 200);
        var entry = new EntryView(new(1_000, new(1)), EntryKind.Value, 0, keys.Open()[199].Value);
        var expected = entry.Value.ToArray();
        keys.Apply(TestMembers.NameOf(KeyType.List, "00000190+"), entry, out _, out var stored);
        stored.Value.ToArray().ShouldBe(expected);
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
