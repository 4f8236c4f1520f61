using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Collections;

namespace KvStore.Core.Tests.Storage;

/// <summary>Memory that deletions have freed goes back to the system, and the entries stay as they are.</summary>
[Trait("Category", "Gate")]
public sealed class CompactionTests : IDisposable
{
    private const int Keys = 100_000;

    private readonly Keyspace _keyspace = new(hashSeed: 9);
    private ulong _clock;

    public void Dispose() => _keyspace.Dispose();

    [Fact]
    public void After_most_keys_were_deleted_at_random_the_rest_take_little_more_than_they_need()
    {
        var random = new Random(1);
        for (var i = 0; i < Keys; i++)
            Write(i);
        var reserved = _keyspace.Memory.Reserved;
        foreach (var i in Enumerable.Range(0, Keys).Where(_ => random.Next(10) != 0))
            _keyspace.Delete($"key{i}", ++_clock);
        _keyspace.CollectAll(_clock);
        var digests = _keyspace.KeptDigests();

        for (var tick = 0; tick < 200; tick++)
            _keyspace.Reclaim(budget: 10_000);

        _keyspace.Memory.Reserved.ShouldBeLessThan(reserved / 4);
        _keyspace.DerivedDigests().SequenceEqual(digests).ShouldBeTrue();
    }

    [Fact]
    public void Writes_between_the_steps_of_a_compaction_are_kept()
    {
        var random = new Random(2);
        for (var step = 0; step < 3 * Keys; step++)
        {
            if (step / Keys == 1 || random.Next(20) == 0)
                _keyspace.Delete($"key{step % Keys}", ++_clock);
            else if (step < Keys || random.Next(10) == 0)
                Write(random.Next(Keys));
            if (step % 20_000 == 0)
                _keyspace.CollectAll(_clock);
            if (step % 100 == 0)
                _keyspace.Reclaim(budget: 1_000);
        }

        _keyspace.DerivedDigests().SequenceEqual(_keyspace.KeptDigests()).ShouldBeTrue();
        _keyspace.Scrub(int.MaxValue);
        _keyspace.Mismatches.ShouldBe(0);
    }

    [Fact]
    public void The_memory_of_one_size_of_values_is_used_for_another()
    {
        for (var size = 50; size <= 250; size += 50)
        {
            for (var i = 0; i < Keys; i++)
                _keyspace.Put($"key{i}", new string('v', size), ++_clock);
        }

        _keyspace.Memory.Reserved.ShouldBeLessThan(_keyspace.Memory.Used * 11 / 10);
    }

    [Fact]
    public void Lists_with_room_at_their_heads_are_moved_and_freed_whole()
    {
        for (var position = 99; position > 10; position--)
        {
            for (var i = 0; i < 1_000; i += position > 30 ? 1 : 10)
            {
                var name = new StorageKey(0, Encoding.ASCII.GetBytes($"key{i}"), KeyType.List, [(byte)position]);
                _keyspace.Write(name.ToArray(), new string('v', 100 + (i % 37)), ++_clock);
            }
            if (position != 31)
                continue;
            var reserved = _keyspace.Memory.Reserved;
            foreach (var i in Enumerable.Range(0, 1_000).Where(static i => i % 10 != 0))
                _keyspace.Delete($"key{i}", ++_clock);
            for (var tick = 0; tick < 20; tick++)
                _keyspace.Reclaim(budget: 10_000);
            _keyspace.Memory.Reserved.ShouldBeLessThan(reserved);
        }

        _keyspace.DerivedDigests().SequenceEqual(_keyspace.KeptDigests()).ShouldBeTrue();
    }

    // A string with an expiry entry, a small hash, or now and then a large one.
    private void Write(int number)
    {
        var key = new StorageKey(0, Encoding.ASCII.GetBytes($"key{number}"));
        if (number % 2 == 0)
            _keyspace.Put($"key{number}", new string('v', 100), ++_clock);
        var expiry = new EntryView(new(++_clock, new(1)), EntryKind.Value, long.MaxValue, []);
        if (number % 4 == 0)
            _keyspace.Apply(key.Expiry.ToArray(), expiry, out _, out _);
        for (var field = 0; number % 2 == 1 && field < (number % 500 == 1 ? 400 : 3); field++)
        {
            var name = new StorageKey(0, key.Key, KeyType.Hash, BitConverter.GetBytes(field)).ToArray();
            _keyspace.Apply(name, new(new(++_clock, new(1)), EntryKind.Value, 0, new byte[30]), out _, out _);
        }
    }
}
