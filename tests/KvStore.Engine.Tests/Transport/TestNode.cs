using System.Collections.Concurrent;
using System.Threading.Channels;
using KvStore.Engine.Transport;
using KvStore.Loop;
using Channel = KvStore.Engine.Wire.Channel;

namespace KvStore.Engine.Tests.Transport;

/// <summary>An endpoint on a free loopback port, and the actor systems that use it.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    public const string SystemName = "test";
    public const string InboxPath = "/user/node/store";

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Config _config;
    private readonly WarningLog _log = new();
    private readonly Channel<object> _inbox = global::System.Threading.Channels.Channel.CreateUnbounded<object>();
    private ActorSystem? _system;

    /// <summary>Binds the port; <paramref name="tcp"/> has settings below <c>akka.remote.dot-netty.tcp</c>.</summary>
    public TestNode(string tcp = "", string root = "")
    {
        _config = ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp {{\n{tcp}\n}}\n{root}").WithFallback("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, maximum-frame-size = 16m }
            akka.remote.dot-netty.tcp.connection-timeout = 60s
            """).WithFallback(EngineSettings.OfNode);
        var context = new TransportContext(_config, SystemName, _log);
        var loop = PollLoop.IsSupported ? new PollLoop("test", TimeProvider.System, e => _log.Warning("{0}", e)) : null;
        Endpoint = new PeerEndpoint(context, loop);
        loop?.Release();
    }

    public PeerEndpoint Endpoint { get; }

    public ActorSystem System => _system!;

    public Address Address => Endpoint.Address;

    public TransportCounters Counters => Endpoint.Context.Counters;

    public IReadOnlyCollection<string> Warnings
    {
        get
        {
            var written = new ManualResetEventSlim();
            Endpoint.Context.LogQueue.Post(written.Set);
            written.Wait(Patience).ShouldBeTrue();
            return _log.Lines;
        }
    }

    /// <summary>The thread that last called the logger.</summary>
    public string? LoggingThread => _log.LastThread;

    /// <summary>The actor at the store's path, whose messages <see cref="ReceiveAsync"/> returns.</summary>
    public IActorRef Inbox { get; private set; } = ActorRefs.Nobody;

    public static async Task<TestNode> StartAsync(string tcp = "", string akka = "")
    {
        var node = new TestNode(tcp);
        await node.StartSystemAsync(akka);
        return node;
    }

    public async Task StartSystemAsync(string akka = "")
    {
        var config = ConfigurationFactory.ParseString(akka).WithFallback(_config);
        _system = ActorSystem.Create(SystemName, BootstrapSetup.Create().WithConfig(config).And(Endpoint));
        var parent = _system.ActorOf(Props.Create(() => new Parent()), "node");
        Inbox = await parent.Ask<IActorRef>(Props.Create(() => new Recorder(_inbox.Writer)), Patience);
    }

    /// <summary>Sends as the store does, on the data connection.</summary>
    public void Send(TestNode to, object message) => System.ActorSelection(to.Address + InboxPath).Tell(message, Inbox);

    public Task<object> ReceiveAsync() => _inbox.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    /// <summary>Repeats a message until any arrives, since Akka drops them while it reconnects.</summary>
    public async Task<object> SendUntilReceivedAsync(TestNode to, object message)
    {
        var received = to.ReceiveAsync();
        await Eventually.Holds(() =>
        {
            Send(to, message);
            return received.IsCompleted;
        });
        return await received;
    }

    /// <summary>Runs the handshake as this node, without Akka.</summary>
    public Task<PeerCall> CallAsync(TestNode to, Channel channel = Channel.Control, Address? claimed = null) =>
        PeerCall.OpenAsync(
            Endpoint.Context.Settings,
            new Hello(channel, new PeerIdentity(claimed ?? Address, Uid: 1), to.Address),
            CancellationToken.None,
            CancellationToken.None).WaitAsync(Patience);

    /// <summary>Why this node can't open an association with that one.</summary>
    public async Task<string> RefusalByAsync(TestNode to)
    {
        var dialer = new PeerDialer(Address, Endpoint.Context);
        var opening = Endpoint.Loop.RunAsync(() => dialer.OpenAsync(to.Address, CancellationToken.None));
        return (await Should.ThrowAsync<IOException>(opening)).Message;
    }

    public async Task<string> FirstWarningAsync()
    {
        await Eventually.Holds(() => Warnings.Count > 0);
        return Warnings.First();
    }

    public async ValueTask DisposeAsync()
    {
        if (_system is not null)
            await _system.Terminate();
        Endpoint.Dispose();
    }

    private sealed class Parent : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Context.ActorOf((Props)message, "store"));
    }

    private sealed class Recorder(ChannelWriter<object> inbox) : UntypedActor
    {
        protected override void PreRestart(Exception reason, object message) => inbox.TryWrite(reason);

        protected override void OnReceive(object message) => inbox.TryWrite(message);
    }

    private sealed class WarningLog() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public string? LastThread { get; private set; }

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
        {
            LastThread = Thread.CurrentThread.Name;
            Lines.Enqueue($"{message}");
        }
    }
}
