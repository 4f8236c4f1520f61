using System.Text;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Blocking;

/// <summary>
/// Three nodes with any number of connections. As on a real node, a batch in a blocking command resumes only when it
/// is woken. Node 0 is the first leader.
/// </summary>
internal sealed class BlockingCluster : IDisposable
{
    private readonly List<Client> _clients = [];

    public BlockingCluster(ReplicaSettings? settings = null, RequestLimits? limits = null) =>
        Nodes = new TestNodes(settings, limits: limits);

    public TestNodes Nodes { get; }

    public TestStore this[int node] => node switch { 0 => Nodes.Leader, 1 => Nodes.Follower, _ => Nodes.Other };

    /// <summary>Sends lines on a new connection, and lets the cluster settle without time passing.</summary>
    public Client Send(int node, params string[] lines)
    {
        var client = Post(node, string.Join('\n', lines) + "\n");
        Settle();
        return client;
    }

    /// <summary>Sends bytes on a new connection, and delivers no message.</summary>
    public Client Post(int node, string input)
    {
        var client = new Client(Nodes.HostOf(this[node]), id: 100 + _clients.Count, input);
        _clients.Add(client);
        this[node].ServerInfo.Sessions.Add(client.Session);
        Nodes.HostOf(this[node]).Turn(client.Run);
        return client;
    }

    public string Ask(int node, params string[] lines) => Send(node, lines).Replies;

    public void Pass(long ms)
    {
        for (var passed = 0; passed < ms; passed += 100)
        {
            Nodes.Cluster.Tick();
            Settle();
        }
    }

    public void Settle()
    {
        Nodes.Exchange();
        while (_clients.Find(c => c.MayResume && Nodes.Cluster.Replicas.Contains(c.Store.Replica)) is { } client)
        {
            Nodes.HostOf(client.Store).Turn(client.Run);
            Nodes.Exchange();
        }
    }

    public void Dispose() => Nodes.Dispose();

    /// <summary>A connection that sends one pipeline.</summary>
    internal sealed class Client
    {
        private readonly TestHost _host;
        private readonly CommandBatch _batch;

        public Client(TestHost host, long id, string input)
        {
            var store = Store = host.Store;
            (_host, _batch) = (host, new CommandBatch(store.Limits));
            Session = new ClientSession(id, "10.0.0.9:5000", "10.0.0.1:6100", TestStore.StartMs)
            {
                DefaultLevels = new(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader),
            };
            new RequestParser(store.Limits, StoreCommands.Table).Parse(Encoding.Latin1.GetBytes(input), _batch);
        }

        public TestStore Store { get; }

        public ClientSession Session { get; }

        public BatchStatus Status { get; private set; }

        public string Output { get; private set; } = "";

        /// <summary>The text replies so far, with blanks between the lines.</summary>
        public string Replies => string.Join(' ', Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));

        public bool MayResume { get; private set; }

        public void Run()
        {
            MayResume = false;
            do
            {
                Status = CommandDispatcher.Hold(_batch, Session) ?? Store.Dispatcher.Run(_batch, Session);
                Output += Encoding.Latin1.GetString(_batch.Output.Written);
                _batch.Output.Clear();
            }
            while (Status == BatchStatus.OutputFull);
            if (Status == BatchStatus.Suspended && !_host.Ready.Parked.Contains(Session))
                _host.Ready.Park(Session, () => MayResume = true);
        }
    }
}
