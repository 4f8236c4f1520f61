using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>Moves of large keys that clients keep renewing or rewriting. Each tick delivers one chunk.</summary>
public sealed class BusyKeyMoveTests : IDisposable
{
    private static readonly string Tag = $"{{{MovingKey()}}}";
    private static readonly byte[] Key = Bytes(Tag);
    private static readonly byte[] Neighbour = Bytes(Tag + "neighbour");

    private readonly List<PeerMessage> _sent = [];
    private readonly SortedDictionary<long, SlotChunk> _chunks = [];
    private long _delivered;

    private GroupCluster Cluster => field ??= new(
        groups: 2, replicas: 2, new() { MessageBytes = 512, LeastRunMembers = 4 });

    private Replica Donor => Cluster["g1-1"];

    private long NowMs => Cluster.Net.NowMs;

    public void Dispose() => Cluster.Dispose();

    [Fact]
    public void A_key_that_is_renewed_throughout_is_sent_once_in_runs_and_keeps_its_last_deadline()
    {
        Fill(Key, 2_000);
        Move(() =>
        {
            Fill(Key, 1, value: $"{NowMs}");
            Expire(Key, 1_500);
        });
        Contents(Cluster["g2-2"], Key).Count.ShouldBe(2_000);
        _chunks.Values.Sum(static chunk => chunk.Records.Length).ShouldBeLessThan(2_000 * 12);
        _sent.OfType<MoveHold>().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(1_100)]
    public void Members_that_expire_after_their_copy_do_not_join_the_next_collection(int members)
    {
        Fill(Key, members);
        MoveAfterCopy(() =>
        {
            Expire(Key, 100);
            Cluster.Net.Run(200);
            Fill(Key, 1);
        });
        Contents(Cluster["g2-2"], Key).Count.ShouldBe(1);
    }

    [Fact]
    public void A_member_that_gets_a_deadline_of_its_own_after_the_copy_keeps_it()
    {
        Fill(Key, 10);
        MoveAfterCopy(() => Fill(Key, 1, expiresAtMs: NowMs + 500_000));
    }

    [Fact]
    public void A_copy_outlives_the_deadline_that_its_key_had_before_a_renewal()
    {
        // Fields with deadlines are not sent in runs.
        Fill(Key, 10);
        Cluster.Net.Turn(Donor, r => r.Writes.SetFieldDeadline(Member(Key, KeyType.Hash, 0), NowMs + 900_000));
        Expire(Key, 5_000);
        MoveAfterCopy(() =>
        {
            Fill(Key, 1, first: 3);
            Expire(Key, 500_000);
            Cluster.Net.Run(5_000);
        });
        Contents(Cluster["g2-2"], Key).Count.ShouldBe(10);
    }

    [Fact]
    public void Only_the_writers_of_a_key_that_outruns_the_move_wait_and_the_fence_is_short()
    {
        Fill(Key, 2_000);
        var fencedChunks = Move(() =>
        {
            IsHeld(Neighbour).ShouldBeFalse();
            if (!IsHeld(Key))
                Rewrite();
        });
        fencedChunks.ShouldBeLessThan(20);
        Cluster.RunUntil(() => Cluster.IsAtRest);
        IsHeld(Key).ShouldBeFalse();
    }

    [Fact]
    public void All_writers_of_the_range_wait_if_many_small_keys_outrun_the_move()
    {
        var written = 0;
        Move(() =>
        {
            for (var i = 0; i < 100 && !IsHeld(Neighbour); i++)
                Cluster.Set(Tag + written++, "v");
        });
        _sent.OfType<MoveHold>().ShouldContain(static hold => hold.HoldsAll);
        Cluster["g2-2"].Data.Count.ShouldBe(written);
    }

    [Fact]
    public void Writers_go_on_and_the_key_is_reported_when_the_importer_stops_answering()
    {
        Fill(Key, 2_000);
        Begin();
        RunUntil(() => IsHeld(Key), Rewrite);
        Donor.Groups.Stall.ShouldBeNull();
        Cluster.Net.Run(11_000);
        IsHeld(Key).ShouldBeFalse();
        Donor.Groups.Stall.ShouldNotBeNull().Key.ToArray().ShouldBe(Key);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_member_and_deadline_arrives_after_random_writes_and_expiries(int seed)
    {
        var random = new Random(seed);
        var keys = Enumerable.Range(0, 30).Select(static n => Bytes(Tag + n)).ToArray();
        foreach (var key in keys)
            Fill(key, random.Next(8) == 0 ? 700 : 50, random.Next(2) == 0 ? KeyType.Hash : KeyType.List);
        Begin();
        var left = 60;
        Finish(() => Array.ForEach(random.GetItems(keys, left-- > 0 ? 3 : 0), key => Change(key, random)), keys);
    }

    private static byte[] Member(byte[] key, KeyType type, int number) =>
        new StorageKey(0, key, type, Bytes($"m{number:d4}")).ToArray();

    private static List<string> Contents(Replica replica, byte[] key)
    {
        var (live, found) = (replica.Data.Live, new List<(byte[] Name, string Value)>());
        foreach (var member in live.Members(key, out var type))
            found.Add((new StorageKey(0, key, type, member.Name).ToArray(), Encoding.Latin1.GetString(member.Value)));
        return [.. found.Select(m => Describe(m.Name, m.Value)).Order(StringComparer.Ordinal)];

        string Describe(byte[] name, string value) =>
            $"{Encoding.Latin1.GetString(name)}={value} {live.DeadlineOf(name)} {live.FieldDeadlineOf(name)}";
    }

    private void Change(byte[] key, Random random) => Cluster.Net.Turn(Cluster[$"g1-{random.Next(1, 3)}"], r =>
    {
        var type = r.Data.Live.TypeOfCollection(key) is not KeyType.None and var found ? found : KeyType.Hash;
        var member = Member(key, type, random.Next(60));
        var deadlineMs = random.Next(4) == 0 ? 0 : NowMs + (100 << random.Next(12));
        var choice = random.Next(20);
        if (choice < 7)
            r.Writes.SetExpiry(key, deadlineMs);
        else if (choice < 10)
            r.Writes.Delete(choice == 7 ? key : member);
        else if (choice < 13 && type == KeyType.Hash && r.Data.Live.Exists(member))
            r.Writes.SetFieldDeadline(member, deadlineMs);
        else
            r.Writes.Set(member, Bytes($"{NowMs}"), choice == 19 ? deadlineMs : 0);
    });

    private void Fill(
        byte[] key, int count, KeyType type = KeyType.Hash, string value = "v", long expiresAtMs = 0, int first = 0) =>
        Cluster.Net.Turn(Donor, r =>
        {
            using var batch = r.Writes.NewBatch(type, EntryKind.Value);
            for (var number = first; number < first + count; number++)
                batch.Add(Bytes($"m{number:d4}"), Bytes(value));
            r.Writes.Write(new(0, key), batch, expiresAtMs);
        });

    private void Rewrite()
    {
        Cluster.Net.Turn(Donor, static r => r.Writes.Delete(Key));
        Fill(Key, 2_000, value: $"{NowMs / 100 % 10}");
    }

    private void Expire(byte[] key, long afterMs) =>
        Cluster.Net.Turn(Donor, r => r.Writes.SetExpiry(key, NowMs + afterMs).ShouldBeTrue());

    private bool IsHeld(byte[] key) => Cluster["g2-2"].Groups.HeldWriters.Holds(0, key);

    private void Begin()
    {
        Cluster.Net.Loses = (_, _, message) =>
        {
            _sent.Add(message);
            if (message is SlotChunk chunk)
                _chunks[chunk.Number] = chunk;
            return message is SlotChunk;
        };
        Cluster.Plan();
    }

    private int Move(Action write)
    {
        Begin();
        return Finish(write);
    }

    // The fence cannot be decided meanwhile.
    private void MoveAfterCopy(Action write)
    {
        Cluster.Net.Loses = static (_, _, message) => message is MapProposal { Value.Fenced.IsEmpty: false };
        Cluster.Plan();
        Cluster.RunUntil(() => Donor.Groups.Self.Move.Stage == MoveStage.Copied);
        Cluster.Net.DeliverAll();
        write();
        Cluster.Net.Loses = static (_, _, _) => false;
        CompareOnDelivery([Key]);
    }

    // Returns the number of chunks that were delivered during the fence.
    private int Finish(Action write, byte[][]? keys = null)
    {
        RunUntil(() => !Cluster.Map.Fenced.IsEmpty, write);
        var before = _delivered;
        Cluster.Net.Loses = static (_, _, _) => false;
        while (_chunks.ContainsKey(_delivered + 1))
            DeliverChunk();
        Cluster.Net.Receives = (replica, message) =>
        {
            _sent.Add(message);
            replica.Receive(message);
        };
        CompareOnDelivery(keys ?? [Key]);
        return (int)(_sent.OfType<SlotChunk>().Max(static chunk => chunk.Number) - before);
    }

    private void CompareOnDelivery(byte[][] keys)
    {
        var attempt = Cluster.Map.Move!.Attempt;
        Cluster.RunUntil(() => Cluster["g2-1"].Groups.Self.Move.Stage == MoveStage.Delivered);
        Cluster.Map.Move!.Attempt.ShouldBe(attempt);
        foreach (var key in keys)
            Contents(Cluster["g2-2"], key).ShouldBe(Contents(Donor, key));
    }

    private void RunUntil(Func<bool> condition, Action write)
    {
        for (var ticks = 0; !condition(); ticks++)
        {
            ticks.ShouldBeLessThan(1_000);
            write();
            DeliverChunk();
            Cluster.Net.Run(100);
        }
    }

    private void DeliverChunk()
    {
        if (!_chunks.TryGetValue(_delivered + 1, out var chunk))
            return;
        _delivered++;
        MovedRecord.Validate(chunk.Records);
        Cluster.Net.Turn(Cluster["g2-1"], r => r.Receive(chunk));
    }
}
