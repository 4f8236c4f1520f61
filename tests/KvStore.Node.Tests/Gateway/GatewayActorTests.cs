using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using KvStore.Commands;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Node.Clients;
using KvStore.Node.Gateway;
using KvStore.Protocol.Resp;
using KvStore.Scripting;
using KvStore.Scripting.Sandbox;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Node.Tests.Gateway;

/// <summary>The gateway with a store that tells the test which sessions have ended.</summary>
public sealed class GatewayActorTests : NodeSpec
{
    [Fact]
    public async Task The_store_is_told_of_the_end_of_a_connection_that_it_keeps_something_for_and_of_no_other()
    {
        var endPoint = await StartGatewayAsync();
        string[] requests =
        [
            "PING\n",
            "WATCH a\n",
            "WATCH a\nUNWATCH\n",
            "WATCH a\nMULTI\nEXEC\n",
            "MULTI\nWATCH a\n",
            "WATCH b\nMULTI\n",
        ];
        foreach (var request in requests)
            await TalkAsync(endPoint, request);
        await TalkAsync(endPoint, "PING\n");
        await ExpectMsgAsync(2L);
        await ExpectMsgAsync(6L);
        HasMessages.ShouldBeFalse();
    }

    [Fact]
    public async Task The_store_is_told_at_once_of_a_client_that_leaves_while_its_command_blocks()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(await StartGatewayAsync());
        await client.GetStream().WriteAsync("PING\nXREAD BLOCK 0 STREAMS s $\n"u8.ToArray());
        (await NodeFixture.ReadAsync(client, 5)).ShouldBe("PONG\n");
        client.Client.Shutdown(SocketShutdown.Send);
        await ExpectMsgAsync("1 left");
    }

    [Fact]
    public async Task A_connection_that_fails_is_stopped_and_the_others_go_on()
    {
        var endPoint = await StartGatewayAsync();
        using var failing = await WatchKeyAsync(endPoint);
        using var other = await WatchKeyAsync(endPoint);

        await EventFilter.Exception<ArgumentOutOfRangeException>().ExpectOneAsync(() =>
        {
            Sys.ActorSelection("/user/gateway/1").Tell(new Received([], Length: 1));
            return Task.CompletedTask;
        });

        await ExpectMsgAsync(1L);
        await Should.ThrowAsync<IOException>(NodeFixture.ReadToEndAsync(failing));
        await other.GetStream().WriteAsync("PING\n"u8.ToArray());
        (await NodeFixture.ReadAsync(other, 5)).ShouldBe("PONG\n");
        using var later = await WatchKeyAsync(endPoint);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_the_answer_to_who_asks_where_the_gateway_listens()
    {
        var taken = await StartGatewayAsync();
        var error = await Should.ThrowAsync<IOException>(StartGatewayAsync("second", taken.Port));
        error.Message.ShouldStartWith($"The gateway cannot listen on {taken}: ");
    }

    private async Task<IPEndPoint> StartGatewayAsync(string name = "gateway", int port = 0)
    {
        var store = Sys.ActorOf(Props.Create(() => new ListeningStore(TestActor)));
        var environment = new GatewayEnvironment(
            new GatewaySettings { Port = port }, RequestLimits.Default, store, new(), TimeProvider.System);
        var endpoints = new NodeEndpoints();
        var gateway = Sys.ActorOf(Props.Create(() => new GatewayActor(environment, endpoints)), name);
        return (await gateway.Ask<GatewayBound>(GetGateway.Instance, NodeFixture.Patience)).EndPoint!;
    }

    private static async Task<TcpClient> WatchKeyAsync(IPEndPoint endPoint)
    {
        var client = new TcpClient();
        await client.ConnectAsync(endPoint);
        await client.GetStream().WriteAsync("WATCH a\n"u8.ToArray());
        (await NodeFixture.ReadAsync(client, 3)).ShouldBe("OK\n");
        return client;
    }

    private static async Task TalkAsync(IPEndPoint endPoint, string request)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(endPoint);
        var stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
        client.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null).WaitAsync(NodeFixture.Patience);
    }

    private sealed class ListeningStore : UntypedActor
    {
        private readonly IActorRef _gone;
        private readonly CommandDispatcher _dispatcher;

        public ListeningStore(IActorRef gone)
        {
            _gone = gone;
            var replica = new Replica(new ReplicaSettings(), new(7), hashSeed: 7, member: "one");
            replica.Advance(1_000_000);

            // WATCH runs on the leader.
            replica.MemberUp(replica.Member);
            for (var ticks = 1; ticks <= 100 && !replica.Leadership.IsLeading; ticks++)
            {
                replica.Advance(1_000_000 + (100 * ticks));
                replica.Tick();
            }

            var shown = new ReplicaViews(replica);
            var views = new CommandViews
            {
                Databases = shown.Databases,
                Time = TimeProvider.System,
                Server = DispatchProxy.Create<IServerInfo, Nothing>(),
                Users = DispatchProxy.Create<IUsers, Nothing>(),
                Cluster = DispatchProxy.Create<IClusterAdministration, Nothing>(),
                Data = DispatchProxy.Create<IDataAdministration, Nothing>(),
                Snapshots = DispatchProxy.Create<ISnapshots, Nothing>(),
                Replica = replica,
                Subscriptions = DispatchProxy.Create<ISubscriptions, Nothing>(),
                Scripts = new LuaScripts(new ScriptSettings(), TimeProvider.System, seed: 1, static (_, _) => { }),
            };
            _dispatcher = new(new CommandParts(StoreCommands.Table, views, RequestLimits.Default));
        }

        protected override void OnReceive(object message)
        {
            if (message is ClientBatch batch)
                Run(batch);
            else if (message is ClientGone client)
                _gone.Tell(client.Session.Id);
            else if (message is ClientLeft left)
                _gone.Tell($"{left.Session.Id} left");
        }

        private void Run(ClientBatch batch)
        {
            var status = _dispatcher.Run(batch.Commands, batch.Session);
            if (status == BatchStatus.Suspended)
                batch.OnSuspended();
            else
                batch.OnExecuted(status);
        }
    }

    /// <summary>Answers false, 0 and null.</summary>
    public class Nothing : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.ReturnType is { IsValueType: true } type && type != typeof(void)
                ? Activator.CreateInstance(type)
                : null;
    }
}
