using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;
using KvStore.Core.Undo;
using KvStore.Core.Versioning;
using static KvStore.Core.Tests.Collections.TestMembers;

namespace KvStore.Core.Tests.Collections;

/// <summary>Writes, rollbacks and flushes that take members out of their pages, and put them back.</summary>
public sealed class MovingMemoryTests : IDisposable
{
    private readonly Keyspace _keyspace = new(hashSeed: 4);

    public void Dispose() => _keyspace.Dispose();

    [Theory]
    [InlineData(KeyType.List)]
    [InlineData(KeyType.Hash)]
    public void A_value_may_lie_in_the_collection_that_it_is_written_to(KeyType type)
    {
        var (random, clock) = (new Random(1), 0UL);
        for (var length = 10; length < 6_000; length += 37)
        {
            var text = string.Concat(Enumerable.Range(0, length).Select(_ => (char)random.Next('a', 'z')));
            _keyspace.Write("k"u8.ToArray(), null, ++clock);
            _keyspace.Write(NameOf(type, "5000"), text, ++clock);
            for (var i = 1; i < 20; i++)
            {
                var members = _keyspace.Open();
                var value = members[i % 2 == 0 ? 0 : members.Count - 1].Value;
                var name = NameOf(type, $"{5000 + (i % 4 < 2 ? i : -i)}");
                _keyspace.Apply(name, new(new(++clock, new(1)), EntryKind.Value, 0, value), out _, out _);
            }

            _keyspace.Open().GetEnumerator().Texts().Count(member => member[5..] == text).ShouldBe(20, $"{length}");
        }
    }

    [Fact]
    public void A_rollback_restores_the_order_of_fields_that_were_all_overwritten_and_then_deleted()
    {
        _keyspace.Fill(KeyType.Hash, 3);
        var (before, undo) = (_keyspace.Open().GetEnumerator().Texts(), new UndoLog(_keyspace));

        undo.Begin();
        _keyspace.Fill(KeyType.Hash, 3, firstClock: 10);
        _keyspace.Write("k"u8.ToArray(), null, clock: 20);
        undo.RollBack(nowMs: 0);

        _keyspace.Open().GetEnumerator().Texts().ShouldBe(before);
    }

    [Fact]
    public void A_rollback_of_a_write_to_a_retired_member_leaves_the_new_members_their_version()
    {
        _keyspace.Fill(KeyType.Set, 2_000, ownMs: 500);
        _keyspace.ExpireMembers("k"u8, nowMs: 500);
        _keyspace.Write(NameOf(KeyType.Set, "new"), "", clock: 5_000);
        var undo = new UndoLog(_keyspace);

        undo.Begin();
        _keyspace.Write(NameOf(KeyType.Set, "00000007"), "", clock: 6_000);
        undo.RollBack(nowMs: 500);
        _keyspace.Write("k"u8.ToArray(), null, clock: 4_000);

        _keyspace.Open(nowMs: 500).GetEnumerator().Texts().ShouldBe(["new="]);
    }

    [Fact]
    public void A_missing_string_that_outlives_a_flush_is_still_fetched_again()
    {
        for (var i = 0; i < 100; i++)
            _keyspace.Put($"old{i}", "v", clock: 1);
        _keyspace.Put("k", "v", clock: 10, expiresAtMs: 100);
        _keyspace.Advance(200);
        _keyspace.ExpireAll(nowMs: 200);
        var persist = new EntryView(new VersionStamp(11, new(1)), EntryKind.Value, 0, []);
        _keyspace.Apply(new StorageKey(0, "k"u8).Expiry.ToArray(), persist, out _, out _);

        _keyspace.Flush(new(new(5, new(1)))).ShouldBe(100);

        _keyspace.Missing.Now.ShouldBe(1);
    }
}
