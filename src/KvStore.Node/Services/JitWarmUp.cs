using System.Buffers;
using System.Text;
using KvStore.Commands;
using KvStore.Core.Replication;
using KvStore.Protocol.Peer;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>
/// The way of a write from one replica to another, walked on two that are thrown away, before the real one serves. Code
/// is compiled when it first runs: without this the first write of a fresh cluster takes tens of milliseconds to reach
/// its peers, and a user who tries the database out reads the old value there.
/// </summary>
internal static class JitWarmUp
{
    private const int Rounds = 32;

    /// <summary>Five seconds of its own time, of which it takes under one.</summary>
    private const int MaxTicksToJoin = 50;

    // Any node of the process may be the first, on any thread.
    private static int s_hasRun;

    private static readonly byte[] Script = Encoding.ASCII.GetBytes(
        "SET l w\nGET l\n"
            + "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n");

    /// <summary>Walks it, unless another node of this process has: what is compiled stays so.</summary>
    public static void RunOnce(NodeSettings settings, NodeInfo nodeInfo, CommandViews views)
    {
        if (Interlocked.Exchange(ref s_hasRun, 1) == 0)
            Run(settings, nodeInfo, views);
    }

    /// <summary>Runs the part that needs no node, on any thread, so that the store finds it compiled.</summary>
    public static void Prepare()
    {
        _ = StoreCommands.Table;
        using var origin = new Replica(new() { Name = "origin" }, new(1), 1, "origin");
        using var peer = new Replica(new() { Name = "peer" }, new(2), 2, "peer");
        Join(origin, peer, nowMs: 1);
        origin.Writes.Set("k"u8, "v"u8);
        origin.Flush();
        Deliver(origin, peer);
    }

    private static void Run(NodeSettings settings, NodeInfo nodeInfo, CommandViews views)
    {
        nodeInfo.IsWarmingUp = true;
        var inMemory = settings.Replica with { Durable = false, WaitsForMajority = false, MayFoundDatabase = true };
        using var origin = new Replica(inMemory with { Name = "origin" }, new(1), 1, "origin");
        using var peer = new Replica(inMemory with { Name = "peer" }, new(2), 2, "peer");
        Join(origin, peer, nodeInfo.StartedAtMs);
        views = views with { Databases = new ReplicaViews(origin).Databases, Replica = origin };
        var dispatcher = new CommandDispatcher(new CommandParts(StoreCommands.Table, views, settings.Limits));
        var parser = new RequestParser(settings.Limits, StoreCommands.Table);
        var batch = new CommandBatch(settings.Limits);
        var session = new ClientSession(0, "", "", nodeInfo.StartedAtMs);
        for (var round = 0; round < Rounds; round++)
        {
            parser.Parse(new ReadOnlySequence<byte>(Script), batch);
            dispatcher.Run(batch, session);
            batch.Output.Clear();
            batch.Reset();
            origin.Flush();
            Deliver(origin, peer);
            peer.Flush();
            Deliver(peer, origin);
        }
        nodeInfo.IsWarmingUp = false;
    }

    private static void Join(Replica origin, Replica peer, long nowMs)
    {
        origin.Advance(nowMs);
        origin.MemberUp(origin.Member);
        origin.Tick();
        origin.MemberUp(peer.Member);
        peer.MemberUp(origin.Member);
        peer.MemberUp(peer.Member);
        // Mutations are taken of those only that are registered, and a replica registers when it joins.
        for (var tick = 1; !peer.Ready && tick < MaxTicksToJoin; tick++)
        {
            foreach (var replica in (Replica[])[origin, peer])
            {
                replica.Advance(nowMs + (100 * tick));
                replica.Tick();
                replica.Flush();
            }
            Deliver(origin, peer);
            Deliver(peer, origin);
        }
    }

    private static void Deliver(Replica from, Replica to)
    {
        foreach (var effect in from.Outbox.Effects)
            to.Receive(PeerCodec.Decode(PeerCodec.Encode(effect.Message), PeerCodec.Manifest(effect.Message)));
        from.Outbox.Clear();
    }
}
