using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Tests.Storage;
using KvStore.Core.Undo;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Collections;

/// <summary>
/// A keyspace shows what a plain dictionary has, while a collection grows from one packed page to a tree and shrinks
/// again, in any order of writes, deletions, expiries, rollbacks and walks.
/// </summary>
[Trait("Category", "Gate")]
public sealed class PackingPropertyTests
{
    private static readonly KeyType[] Types =
        [KeyType.Hash, KeyType.Set, KeyType.SortedSet, KeyType.List, KeyType.Stream];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 30)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [InlineData(306)] // A member of another type unpacks a set in which a member has moved.
    [InlineData(575)] // A rollback writes into a packed page that is nearly full.
    public void Packed_members_equal_plain_ones_under_any_order_of_mutations(int seed) => Check(seed, false);

    [Theory]
    [MemberData(nameof(Seeds))]
    [InlineData(1299)] // During a walk the key is deleted, written again, and its tombstone collected.
    public void Fields_and_their_deadlines_equal_plain_ones_under_any_order_of_mutations(int seed) => Check(seed, true);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Runs_give_the_contents_and_digests_of_their_single_mutations_in_any_order(int seed) =>
        Check(seed, hasDeadlines: seed % 7 == 0, hasRuns: true);

    private static void Check(int seed, bool hasDeadlines, bool hasRuns = false)
    {
        using var run = new Run(seed, hasDeadlines) { HasRuns = hasRuns };
        for (var round = 0; round < (hasRuns ? 30 : 60); round++)
        {
            run.Change();
            run.Compare();
        }
        run.Clear();
    }

    private static string Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        $"{Convert.ToHexString(name)}={Convert.ToHexString(value)}";

    private static List<string> Texts(MemberList.Enumerator members)
    {
        var texts = new List<string>();
        foreach (var member in members)
            texts.Add(Text(member.Name, member.Value));
        return texts;
    }

    private sealed class Run : IDisposable
    {
        private readonly Random _random;
        private readonly MemberSamples _samples;
        private readonly Keyspace _keyspace;
        private readonly KeyType _type;
        private readonly int _size;
        private readonly bool _hasDeadlines;
        private readonly HashSet<string> _shown = new(StringComparer.Ordinal);
        private PlainKey _plain = new();
        private ulong _clock = 1_800_000_000_000UL << HybridClock.CounterBits;

        // The running walk, and the entries that it has yet to show.
        private ulong _cursor;
        private List<PlainKey.Entry> _owed = [];

        public Run(int seed, bool hasDeadlines)
        {
            (_random, _keyspace) = (new Random(seed), new Keyspace((ulong)seed));
            _samples = new MemberSamples(_random);
            (_type, _hasDeadlines) = (hasDeadlines ? KeyType.Hash : Types[(uint)seed % Types.Length], hasDeadlines);
            _size = ((uint)seed / Types.Length % 6) switch { 0 => 4, 1 or 2 => 25, 3 or 4 => 80, _ => 500 };
            // Most of these runs should be near the size at which a hash is unpacked.
            _size = hasDeadlines ? 3 + (_size / 5) : _size;
        }

        public bool HasRuns { get; init; }

        private long NowMs => (long)(_clock >> HybridClock.CounterBits);

        public void Change()
        {
            _keyspace.Advance(NowMs);
            switch (_random.Next(12))
            {
                case 0:
                    var upToClock = _clock - (ulong)_random.Next(2_000_000);
                    _keyspace.CollectAll(upToClock);
                    // A deadline entry waits for its field, which may be in a later page.
                    if (_hasDeadlines)
                        _keyspace.CollectAll(upToClock);
                    // A collected deletion of the key cannot be shown for the members that it covered.
                    if (_plain.Entries.TryGetValue(Convert.ToHexString("k"u8), out var own))
                        _owed.RemoveAll(e => e.Version <= own.Version && own.Version.Clock <= upToClock);
                    _plain.Collect(upToClock);
                    _owed.RemoveAll(e => !_plain.Entries.ContainsKey(e.Id));
                    break;
                case 1 or 2:
                    RunSavepoint(new UndoLog(_keyspace), depth: 0);
                    break;
                default:
                    WriteSome(mayBeLate: true);
                    break;
            }
            if (_hasDeadlines && _random.Next(2) == 0)
                ExpireByReading();
            _keyspace.ExpireAll(NowMs);
            _plain.Expire(NowMs);
            _keyspace.Reclaim(_random.Next(200));
            _keyspace.Scrub(_random.Next(100));
            Walk();
        }

        public void Compare()
        {
            var digest = UInt128.Zero;
            foreach (var expected in _plain.Entries.Values)
            {
                _keyspace.TryGet(expected.Name, out var found).ShouldBeTrue();
                var isSame = found.Version == expected.Version && found.Kind == expected.Kind
                    && found.ExpiresAtMs == expected.ExpiresAtMs && found.Value.SequenceEqual(expected.Value);
                isSame.ShouldBeTrue(expected.Id);
                if (expected.Type == KeyType.Hash)
                    _keyspace.ExpiryOfField(expected.Name).TimeMs.ShouldBe(DeadlineOf(expected));
                digest += ContentHash.DigestTerm(expected.Name, expected.View);
            }
            var live = _plain.Entries.Values.Count(static e => e.Kind == EntryKind.Value);
            var exists = _plain.Type != KeyType.None;
            (_keyspace.Count, _keyspace.Live, _keyspace.CountsOf(0).Keys, _keyspace.SlotDigest(Slot.Of("k"u8)))
                .ShouldBe((_plain.Entries.Count, live, exists ? 1 : 0, digest));
            _keyspace.Mismatches.ShouldBe(0);
            _keyspace.SampleForEviction(NowMs, mustFree: true, out _).ShouldBe(exists);
            _keyspace.TryMeasure("k"u8, NowMs, out _).ShouldBe(exists);
            if (_keyspace.HasFieldDeadlines("k"u8))
            {
                _keyspace.ExpiredFields("k"u8, near: [], int.MaxValue).Count.ShouldBe(
                    _plain.Entries.Values.Count(static e => e is { Type: KeyType.Hash, Kind: EntryKind.Expired }));
            }
            CompareMembers(_keyspace.Open(NowMs), _plain.Members());
        }

        public void Clear()
        {
            _keyspace.Write("k"u8.ToArray(), null, ++_clock);
            _keyspace.CollectAll(_clock);
            for (var ticks = HasRuns ? DraftedSet.KeptTicks : 1; ticks > 0; ticks--)
                _keyspace.Reclaim(int.MaxValue);
            (_keyspace.Count, _keyspace.TombstoneBytes, _keyspace.Expiring, _keyspace.Memory.Used)
                .ShouldBe((0, 0, 0, 0));
        }

        public void Dispose() => _keyspace.Dispose();

        private long DeadlineOf(PlainKey.Entry field) => _plain.PartnerOf(field)?.ExpiresAtMs ?? 0;

        private void ExpireByReading()
        {
            _keyspace.ExpireFields("k"u8, NowMs, int.MaxValue);
            foreach (var field in _plain.Entries.Values.Where(e => e is { Type: KeyType.Hash, Kind: EntryKind.Value }))
            {
                _keyspace.TryGet(field.Name, out var found).ShouldBeTrue();
                found.IsLapsed.ShouldBe(DeadlineOf(field) is not 0 and var deadlineMs && deadlineMs <= NowMs);
            }
        }

        private void CompareMembers(MemberList members, List<PlainKey.Entry> plain)
        {
            var expected = plain.ConvertAll(static e => Text(e.Member, e.Value));
            var byRank = Texts(members.Forward(0, members.Count));
            members.Type.ShouldBe(_plain.Type);
            byRank.Order(StringComparer.Ordinal).SequenceEqual(expected.Order(StringComparer.Ordinal)).ShouldBeTrue();
            if (members.Type >= KeyType.SortedSet || members.Count <= MemberList.MaxInArrivalOrder)
                Texts(members.GetEnumerator()).SequenceEqual(expected).ShouldBeTrue("the order");
            for (var i = 0; i < Math.Min(members.Count, 10); i++)
            {
                var rank = _random.Next(members.Count);
                var count = _random.Next(Math.Min(rank + 2, 300));
                Text(members[rank].Name, members[rank].Value).ShouldBe(byRank[rank]);
                Texts(members.Backward(rank, count)).SequenceEqual(byRank.Take(rank + 1).Reverse().Take(count))
                    .ShouldBeTrue();
                if (members.Type == KeyType.SortedSet)
                    members.LowerBound(plain[rank].Value, [.. plain[rank].Member, 0]).ShouldBe(rank + 1);
                else if (members.Type > KeyType.SortedSet)
                    members.LowerBound(plain[rank].Member).ShouldBe(rank);
            }
        }

        private void RunSavepoint(UndoLog undo, int depth)
        {
            var before = _plain.Copy();
            undo.Begin();
            for (var steps = depth == 0 ? 3 : _random.Next(1, 3); steps > 0; steps--)
            {
                if (depth < 2 && _random.Next(3) == 0)
                    RunSavepoint(undo, depth + 1);
                else if (_random.Next(15) == 0)
                    Flush();
                else
                    WriteSome(mayBeLate: false);
            }
            if (depth > 0 && _random.Next(2) == 0)
            {
                undo.Commit();
                return;
            }
            undo.RollBack(NowMs);
            _plain = before;
            _keyspace.Count.ShouldBe(before.Entries.Count);
        }

        private void Flush()
        {
            _keyspace.Flush(new(new(_clock += 2, new(1))));
            _plain = new();
        }

        private void WriteSome(bool mayBeLate)
        {
            for (var runs = HasRuns ? _random.Next(3) : 0; runs > 0; runs--)
                WriteRun(mayBeLate);
            if (HasRuns && _random.Next(2) == 0)
                return;
            var deletions = _random.Next(3) * 4;
            var known = _plain.Entries.Values.Where(static e => e.Type != KeyType.None).ToList();
            for (var left = _random.Next(_size); left >= 0; left--)
            {
                _clock += _random.Next(20) == 0 ? (ulong)_random.Next(1 << 20) + 2 : 2;
                var lateness = mayBeLate && _random.Next(10) == 0 ? (ulong)(2 * _random.Next(1 << 16)) + 1 : 0;
                var version = new VersionStamp(_clock - lateness, new(_random.Next(8) == 0 ? 2UL : 1));
                var entry = Draw(version, _random.Next(10) < deletions, known);
                known.AddRange(entry.Type == KeyType.None ? [] : [entry]);
                _keyspace.Apply(entry.Name, entry.View, out _, out var stored);
                (stored.Version != version || stored.Value.SequenceEqual(entry.Value)).ShouldBeTrue();
                _plain.Apply(entry);
            }
        }

        private void WriteRun(bool mayBeLate)
        {
            _clock += 2 * (ulong)_random.Next(1, 1 << 18);
            var lateness = mayBeLate && _random.Next(3) == 0 ? (ulong)_random.Next(1 << 20) : 0;
            var version = new VersionStamp(_clock - lateness, new(3));
            if (_random.Next(8) == 0)
            {
                var own = new PlainKey.Entry(KeyType.None, [], new(version.Clock, new(2)), EntryKind.Deleted, 0, []);
                _keyspace.Apply(own.Name, own.View, out _, out _);
                _plain.Apply(own);
            }
            var entries = new RunSamples(_random, _samples).Draw(_plain, _type, version, _size);
            var known = _random.Next(4) == 0 ? version with { Clock = _clock - (ulong)_random.Next(1 << 21) } : version;
            if (mayBeLate && lateness == 0 && _random.Next(2) == 0)
                Draft(entries);
            RunSamples.Apply(_keyspace, entries, known).ForEach(_plain.Apply);
            _keyspace.Changes.Stage = WriteStage.Committed;
        }

        // As on a leader, where other writes and a walk may come before the commit.
        private void Draft(List<PlainKey.Entry> entries)
        {
            var undo = new UndoLog(_keyspace);
            _keyspace.Changes.Stage = WriteStage.Drafted;
            undo.Begin();
            RunSamples.Apply(_keyspace, entries, entries[0].Version);
            _keyspace.Changes.Stage = WriteStage.Committed;
            undo.RollBack(NowMs);
            if (_random.Next(3) == 0)
                WriteSome(mayBeLate: false);
            Walk();
            _keyspace.Changes.Stage = WriteStage.Decided;
        }

        private PlainKey.Entry Draw(VersionStamp version, bool isDeletion, List<PlainKey.Entry> known)
        {
            if (_random.Next(_size * 20) == 0)
                return new(KeyType.None, [], version, EntryKind.Deleted, 0, []);
            // An eviction's tombstone, which may be older than the members.
            if (_hasDeadlines && version.Clock < _clock && _random.Next(10) == 0)
                return new(KeyType.None, [], version, EntryKind.Deleted, (long)version.Clock, []);
            var type = _random.Next(_size * 40) == 0 ? Types[_random.Next(Types.Length)] : _type;
            var (owner, name) = known.Count > 0 && (isDeletion || _random.Next(_hasDeadlines ? 2 : 4) == 0)
                && known[_random.Next(known.Count)] is var old
                    ? (old.Type, old.Member)
                    : (type, _samples.Name(type, version, _size * 20));
            var ownMs = _random.Next(30) == 0 ? NowMs + _random.Next(200) : 0;
            if (_hasDeadlines && owner is KeyType.Hash or KeyTypes.FieldDeadline)
                owner = _random.Next(2) == 0 ? KeyType.Hash : KeyTypes.FieldDeadline;
            // No client writes a deadline that has passed.
            if (owner == KeyTypes.FieldDeadline && !isDeletion)
                return new(owner, name, version, EntryKind.Value, NowMs + 1 + _random.Next(30), []);
            return isDeletion
                ? new(owner, name, version, EntryKind.Deleted, 0, [])
                : new(owner, name, version, EntryKind.Value, ownMs, _samples.Value(owner));
        }

        // Each entry that was there at the start is shown, or one that replaced it, or its key's own.
        private void Walk()
        {
            if (_cursor == 0)
            {
                _owed = [.. _plain.Entries.Values];
                _shown.Clear();
            }
            var (names, slots) = (new Names(_shown), Slots.SlotSet.All);
            for (var steps = 1 + (_size / 10); steps > 0; steps--)
            {
                _cursor = _keyspace.ScanSlots(
                    Slot.Of("k"u8) / Keyspace.SlotsPerPartition, slots, _cursor, 1, ref names);
                if (_cursor == 0)
                    break;
            }
            var own = Convert.ToHexString("k"u8);
            var covering = _shown.Contains(own) ? _plain.Entries.GetValueOrDefault(own)?.Version : null;
            _owed.RemoveAll(e => _shown.Contains(e.Id) || e.Version <= covering);
            if (_cursor == 0)
                _owed.Select(static e => e.Id).ShouldBeEmpty();
        }
    }

    private sealed record Names(HashSet<string> Seen) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Seen.Add(Convert.ToHexString(key));
    }
}
