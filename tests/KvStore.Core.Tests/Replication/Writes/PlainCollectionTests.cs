using System.Buffers.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>Two replicas get the same writes, and only one of them takes the shortcut for plain collections.</summary>
[Trait("Category", "Gate")]
public sealed class PlainCollectionTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [InlineData(60_004)]
    public void The_shortcut_gives_the_results_entries_and_mutations_of_the_general_way(int seed)
    {
        using Writer quick = new(seed, takesShortcut: true), general = new(seed, takesShortcut: false);
        for (var step = 0; step < 3_000; step++)
            quick.Step().ShouldBe(general.Step(), $"step {step}");
        quick.Shortcuts.ShouldBePositive();
        quick.Keyspace.KeptDigests().SequenceEqual(quick.Keyspace.DerivedDigests()).ShouldBeTrue();
    }

    private sealed class Writer : IDisposable
    {
        private readonly Random _random;
        private readonly Replica _replica;
        private readonly KeyType _type;
        private readonly int _database;
        private readonly bool _takesShortcut;
        private string _published = "";
        private long _nowMs = 1_000_000;

        public Writer(int seed, bool takesShortcut)
        {
            (_random, _takesShortcut, _database) = (new(seed), takesShortcut, seed & 1);
            _type = KeyType.Hash + (byte)((uint)seed % 5);
            _replica = new(
                new() { MutationTap = m => _published = Convert.ToHexString(m.Records.Span) }, new(1), 1, "a");
        }

        public int Shortcuts { get; private set; }

        public Keyspace Keyspace => _replica.Data.Keyspace;

        private byte[] Key => new StorageKey(_database, "k"u8).ToArray();

        public string Step()
        {
            _replica.Advance(++_nowMs);
            var member = new byte[sizeof(long)];
            var distance = _type == KeyType.List ? _nowMs - _random.Next(4) : _random.Next(100);
            var atTail = _random.Next(2) == 0;
            BinaryPrimitives.WriteInt64BigEndian(member, (1L << 40) + (atTail ? distance : -distance));
            Disturb(member);
            var isUndone = _random.Next(10) == 0;
            if (isUndone)
                _replica.Scope.BeginTransaction();
            var result = Write(member, atTail);
            if (isUndone)
                _replica.Scope.RollBack();
            _replica.Flush();
            _replica.Outbox.Clear();
            return $"{result} {_published} {Keyspace.SlotDigest(Slot.Of(Key))} {Keyspace.Count} {Keyspace.Live}";
        }

        public void Dispose() => _replica.Dispose();

        private byte[] NameOf(KeyType type, ReadOnlySpan<byte> member) =>
            new StorageKey(_database, "k"u8, type, member).ToArray();

        private void Disturb(byte[] member)
        {
            var choice = _random.Next(1_000);
            if (choice < 8)
                _replica.Writes.Delete(Key);
            else if (choice < 10)
                _replica.Writes.SetExpiry(Key, _nowMs + 20);
            else if (choice < 12)
                _replica.Writes.Set(NameOf(_type, member), member, _nowMs + 20);
            else if (choice < 14)
                _replica.Writes.Set(NameOf(KeyType.Hash + (byte)_random.Next(5), member), member);
            else if (choice < 40 && _replica.Data.Live.Exists(NameOf(KeyType.Hash, member)))
                _replica.Writes.SetFieldDeadline(NameOf(KeyType.Hash, member), _nowMs + 20);
            else if (choice < 50)
                Keyspace.CollectAll(ulong.MaxValue);
        }

        private string Write(byte[] member, bool atTail)
        {
            var (value, deletes) = (new byte[_random.Next(8, 400)], _random.Next(3) == 0);
            _random.NextBytes(value);
            if (!_takesShortcut || _replica.Writes.OpenPlain(_database, "k"u8, _type) is not { } plain)
                return WriteInGeneral(member, deletes ? null : value, atTail);
            Shortcuts++;
            if (_type != KeyType.List)
                return $"{plain.Count} {(deletes ? plain.Delete(member) : plain.Set(member, value))}";
            if (!deletes)
                return plain.TryPush(member, value, atTail) ? "pushed" : WriteInGeneral(member, value, atTail);
            var element = Convert.ToHexString(plain.Peek(atTail));
            plain.DeletePeeked();
            return element;
        }

        private string WriteInGeneral(byte[] member, byte[]? value, bool atTail)
        {
            var (members, name) = (_replica.Data.Members(Key, out var type), NameOf(_type, member));
            if (type != _type && type != KeyType.None)
                return "wrong type";
            var end = type == KeyType.List ? members[atTail ? members.Count - 1 : 0] : default;
            if (value is null && type == KeyType.List)
            {
                var element = Convert.ToHexString(end.Value);
                _replica.Writes.Delete(NameOf(_type, end.Name));
                return element;
            }
            if (value is null)
                return $"{members.Count} {_replica.Writes.Delete(name)}";
            var isPush = type == KeyType.List && Math.Sign(end.Name.SequenceCompareTo(member)) == (atTail ? -1 : 1);
            var exists = _replica.Data.Live.TryGet(name, out var old);
            _replica.Writes.Set(name, value, exists ? old.ExpiresAtMs : members.ExpiresAtMs);
            return isPush ? "pushed" : $"{members.Count} {!exists}";
        }
    }
}
