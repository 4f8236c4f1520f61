using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Sharding;
using KvStore.Protocol.Peer;

namespace KvStore.Core.Tests.Replication.Metadata;

/// <summary>Indexes are logged and sent one by one, and a node pulls those that it has missed.</summary>
[Trait("Category", "Gate")]
public sealed class ManyIndexesTests
{
    private static readonly string Text = new('x', 300);

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 1)]
    public void A_change_costs_the_same_bytes_with_10_indexes_and_with_10_000(int groups, int replicas)
    {
        using var net = Start(groups, replicas);
        Fill(net, 10);
        var few = CostOf(net, Change);
        Fill(net, 10_000);

        CostOf(net, Change).ShouldBe(few);

        void Change()
        {
            foreach (var text in (string[])[Text, Text + Text, ""])
            {
                Put(net, net.Replicas[0], "one", text);
                net.DeliverAll();
                net.Replicas.ShouldAllBe(r => r.Definitions.Current.FindIndex("one") == text);
            }
        }
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void A_lost_change_is_repaired_without_sending_the_others(int groups, int replicas)
    {
        using var net = Start(groups, replicas);
        Fill(net, 5_000);
        net.Loses = static (_, _, message) => message is IndexUpdate;
        Put(net, net.Replicas[0], "i7", "");
        net.DeliverAll();
        net.Replicas[1].Definitions.Current.FindIndex("i7").ShouldBe(Text);

        CostOf(net, () => net.Run(1_000)).SentBytes.ShouldBeLessThan(10_000);

        net.Replicas[1].Definitions.Current.FindIndex("i7").ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_new_node_serves_only_with_all_indexes_and_brings_none_in(int groups)
    {
        using var cluster = new GroupCluster(groups == 1 ? 0 : groups, replicas: 1);
        if (groups == 1)
            cluster.StartGroup(SlotMap.DefaultGroup, replicas: 1);
        var net = cluster.Net;
        net.Run(3_000);
        Fill(net, 3_000);
        net.Loses = static (_, _, message) => message is IndexAnswer;
        var added = cluster.Start("new", groups == 1 ? SlotMap.DefaultGroup : "g3");
        var foreign = DefinitionSet.Empty.Split().With(DefinitionKind.Index, 1, ("own", Text));
        net.Turn(added, r => r.Definitions.Merge(foreign));
        net.Run(8_000);
        added.Ready.ShouldBeFalse();

        net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => added.Ready);

        added.Definitions.Current.Indexes.Count().ShouldBe(3_000);
        Restart(net, added).Definitions.Current.Hash.ShouldBe(net.Replicas[0].Definitions.Current.Hash);
    }

    [Fact]
    public void A_link_that_takes_seconds_for_a_page_carries_each_page_once()
    {
        const int BytesPerTick = 10_000;
        using var net = Start(groups: 1, replicas: 2);
        var (source, asker, link) = (net.Replicas[0], net.Replicas[1], new Queue<PeerMessage>());
        net.Loses = (_, to, message) =>
        {
            if (message is not IndexAnswer || to != asker.Incarnation)
                return message is IndexUpdate;
            link.Enqueue(message);
            return true;
        };
        Fill(net, 5_000);

        var maxBytes = source.Definitions.Current.IndexTree.SizeBytes * 1.1;
        for (var (sentBytes, arrivedBytes) = (0, 0); sentBytes < maxBytes; sentBytes += BytesPerTick)
        {
            net.Run(100);
            while (link.TryPeek(out var next) && arrivedBytes + PeerCodec.SizeOf(next) <= sentBytes)
            {
                arrivedBytes += PeerCodec.SizeOf(next);
                net.Turn(asker, r => r.Receive(link.Dequeue()));
            }
        }

        asker.Definitions.Current.Indexes.Count().ShouldBe(5_000);
    }

    [Fact]
    public void A_node_that_missed_many_drops_brings_no_index_or_user_back()
    {
        using var net = Start(groups: 1, replicas: 2);
        net.Turn(net.Replicas[0], static r => r.Definitions.PutUsers(("ann", "on")));
        Fill(net, 3_000);
        net.Loses = static (_, _, _) => true;
        net.Turn(net.Replicas[0], static r => r.Definitions.PutUsers(("ann", "")));
        Fill(net, 3_000, text: "");

        net.Loses = static (_, _, _) => false;
        net.Run(2_000);

        net.Replicas.ShouldAllBe(static r => !r.Definitions.Current.HasContents);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 2)]
    public void All_nodes_end_with_the_last_changes_despite_losses_snapshots_and_restarts(int groups, int replicas)
    {
        using var net = Start(groups, replicas);
        var (random, model) = (new Random(groups), new SortedDictionary<string, string>(StringComparer.Ordinal));
        net.Loses = (_, _, message) => IsOfDefinitions(message) && random.Next(3) == 0;
        for (var step = 0; step < 150; step++)
        {
            var replica = net.Replicas[random.Next(net.Replicas.Count)];
            net.Turn(replica, r =>
            {
                for (var left = random.Next(6); left > 0; left--)
                {
                    var name = $"i{random.Next(100)}";
                    r.Definitions.PutIndexes((name, model[name] = random.Next(3) == 0 ? "" : Text + step));
                    r.Definitions.PutUsers(("ann", $"{step}"));
                }
            });
            net.Run(100);
            if (random.Next(10) == 0)
                net.StepSnapshot(replica);
            if (random.Next(15) != 0)
                continue;
            var (hash, restarted) = (replica.Definitions.Current.Hash, Restart(net, replica));
            restarted.Definitions.Current.Hash.ShouldBe(hash);
            net.Join(restarted);
        }

        net.Loses = static (_, _, _) => false;
        net.Run(3_000);

        var expected = model.Where(static p => p.Value.Length > 0).Select(static p => (p.Key, p.Value)).ToList();
        foreach (var replica in net.Replicas)
            replica.Definitions.Current.Indexes.ShouldBe(expected);
        net.Replicas.DistinctBy(static r => r.Definitions.Current.Hash).ShouldHaveSingleItem();
    }

    private static ReplicaCluster Start(int groups, int replicas)
    {
        var net = groups == 1 ? new(replicas, new() { Durable = true }) : new GroupCluster(groups, replicas).Net;
        net.Run(3_000);
        return net;
    }

    private static Replica Restart(ReplicaCluster net, Replica replica)
    {
        var incarnation = replica.Incarnation;
        net.Kill(replica);
        return net.StartAgain(incarnation);
    }

    private static void Put(ReplicaCluster net, Replica replica, string name, string text) =>
        net.Turn(replica, r => r.Definitions.PutIndexes((name, text)).ShouldBeNull());

    private static void Fill(ReplicaCluster net, int count, string? text = null)
    {
        var changes = Enumerable.Range(0, count).Select(i => ($"i{i}", text ?? Text)).ToList();
        net.Turn(net.Replicas[0], r => r.Definitions.PutIndexes(changes).ShouldBeNull());
        net.DeliverAll();
    }

    private static bool IsOfDefinitions(PeerMessage message) =>
        message is UsersUpdate or MapUpdate or IndexUpdate or IndexRequest or IndexAnswer;

    private static (int LoggedBytes, int SentBytes) CostOf(ReplicaCluster net, Action act)
    {
        var (log, sent) = (new ByteWriter(), 0);
        net.Logged = (_, item) => item.Write(log);
        net.Receives = (replica, message) =>
        {
            sent += IsOfDefinitions(message) ? PeerCodec.Encode(message).Length : 0;
            replica.Receive(message);
        };
        act();
        return (log.Length, sent);
    }
}
