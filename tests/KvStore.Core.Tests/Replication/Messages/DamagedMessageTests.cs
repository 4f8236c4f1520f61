using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Protocol.Peer;

namespace KvStore.Core.Tests.Replication.Messages;

/// <summary>
/// A message that has a wrong byte and still decodes may do harm to the data, since a member is believed. It must not
/// make a replica throw: that ends its node, and a registry, which spreads, would end all of them.
/// </summary>
[Trait("Category", "Gate")]
public sealed class DamagedMessageTests
{
    private const int Ticks = 120;

    /// <summary>Replicas that contradict each other may go on talking; the test does not wait for their end.</summary>
    private const int MessagesPerTick = 200;

    [Trait("Category", FuzzRuns.Category)]
    [Fact]
    public void A_message_with_a_wrong_byte_makes_no_replica_throw()
    {
        for (var seed = 0; seed < FuzzRuns.Of(1_000); seed++)
            Record.Exception(() => Run(new Random(seed))).ShouldBeNull($"seed {seed}");
    }

    private static void Run(Random random)
    {
        var settings = new ReplicaSettings { Durable = random.Next(2) == 0, AntiEntropyIntervalMs = 2_000 };
        using var cluster = new ReplicaCluster(3, settings);
        for (var tick = 0; tick < Ticks; tick++)
        {
            cluster.Tick();
            if (tick == Ticks / 3)
                cluster.Start();
            if (tick == Ticks / 2)
                cluster.Kill(cluster.Replicas[0]);
            Act(cluster, cluster.Replicas[random.Next(cluster.Replicas.Count)], random);
            for (var left = MessagesPerTick; left > 0 && cluster.UnderWay.Count > 0; left--)
            {
                var (from, to, message) = cluster.UnderWay[0];
                var arrived = random.Next(message is ReplicaStatus ? 100 : 20) == 0 ? Damage(message, random) : message;
                if (arrived is null)
                {
                    cluster.UnderWay.RemoveAt(0);
                    continue;
                }
                cluster.UnderWay[0] = (from, to, arrived);
                cluster.Deliver(0);
            }
        }
    }

    private static void Act(ReplicaCluster cluster, Replica replica, Random random) => cluster.Turn(replica, r =>
    {
        if (!r.Ready || r.Status.Refusal is not null)
            return;
        var key = Encoding.UTF8.GetBytes($"key{random.Next(20)}");
        switch (random.Next(20))
        {
            case 0:
                r.Administration.Forget("n1");
                break;
            case 1:
                r.Administration.Repair();
                break;
            case < 6 when r.Quorum.Sequencer.TryPrepare():
                r.Quorum.Sequencer.BeginDraft(mayWrite: true);
                r.Writes.Set(key, "committed"u8);
                r.Quorum.Sequencer.Propose(ReadOnlyMemory<byte>.Empty, static _ => { });
                break;
            case < 10:
                r.Writes.Delete(key);
                break;
            default:
                r.Writes.Set(key, "value"u8, random.Next(4) == 0 ? cluster.NowMs + 1_000 : 0);
                break;
        }
    });

    /// <summary>Null where the codec refuses it.</summary>
    private static PeerMessage? Damage(PeerMessage message, Random random)
    {
        var bytes = PeerCodec.Encode(message);
        bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
        try
        {
            return PeerCodec.Decode(bytes, PeerCodec.Manifest(message));
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
