using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using KvStore.Commands;
using KvStore.Commands.Dispatch;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Node.Clients;
using KvStore.Node.Gateway;
using KvStore.Protocol.Resp;
using KvStore.Scripting;
using KvStore.Scripting.Sandbox;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Node.Tests.Gateway;

/// <summary>The gateway with a store that tells the test which sessions have ended.</summary>
public sealed class EndedConnectionTests : NodeSpec
{
    [Fact]
    public async Task The_store_is_told_of_the_end_of_a_connection_that_it_keeps_something_for_and_of_no_other()
    {
        var store = Sys.ActorOf(Props.Create(() => new ListeningStore(TestActor)));
        var server = new GatewayServer(
            new GatewaySettings { Port = 0 },
            RequestLimits.Default,
            store,
            new ClientRegistry(),
            TimeProvider.System,
            Logging.GetLogger(Sys, "gateway"));
        var endPoint = (await server.StartAsync()).EndPoint;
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
        using var patience = new CancellationTokenSource(NodeFixture.Patience);
        await server.StopAsync(patience.Token);
        HasMessages.ShouldBeFalse();
    }

    [Fact]
    public async Task A_connection_that_is_killed_does_not_end_on_the_thread_of_the_store_that_kills_it()
    {
        using var isKilling = new ThreadLocal<bool>();
        var input = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline));
        var transport = new DefaultConnectionContext
        {
            Transport = new Transport(input.Reader, new Pipe().Writer),
        };
        var session = new ClientSession(1, "", "", 0);
        var connection = new ClientConnection(
            transport,
            session,
            RequestLimits.Default,
            ActorRefs.Nobody,
            new ClientRegistry(),
            TimeProvider.System);
        // Begun on the pool, as Kestrel does: the test's own context would keep it off the thread that kills.
        var running = Task.CompletedTask;
        await Task.Run(() => { running = connection.RunAsync(); });
        var hasEndedWithin = running.ContinueWith(
            _ => isKilling.Value,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        isKilling.Value = true;
        connection.Kill();
        isKilling.Value = false;
        (await hasEndedWithin.WaitAsync(NodeFixture.Patience)).ShouldBeFalse();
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

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class ListeningStore : UntypedActor
    {
        private readonly IActorRef _gone;
        private readonly CommandDispatcher _dispatcher;

        public ListeningStore(IActorRef gone)
        {
            _gone = gone;
            var replica = new Replica(new ReplicaSettings(), new(7), hashSeed: 7, member: "one");
            replica.Advance(1_000_000);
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
                Observers = shown.Observers,
                Subscriptions = DispatchProxy.Create<ISubscriptions, Nothing>(),
                Scripts = new LuaScripts(new ScriptSettings(), TimeProvider.System, seed: 1, static (_, _) => { }),
            };
            _dispatcher = new(new CommandExecutor(StoreCommands.Table, views, RequestLimits.Default));
        }

        protected override void OnReceive(object message)
        {
            if (message is ClientBatch batch)
                batch.OnExecuted(_dispatcher.Run(batch.Commands, batch.Session));
            else if (message is ClientGone client)
                _gone.Tell(client.Session.Id);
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
