using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Functions;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Settings;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// The rest of the node, for the pipeline and the server's own commands. Data types and modules do not reference this
/// project, so they cannot reach it. Only <see cref="CommandExecutor.ContextFor"/> makes a context, which is why the
/// two casts here need no check.
/// </summary>
internal static class ServerContext
{
    extension(in CommandContext context)
    {
        /// <summary>The connection that asks.</summary>
        public ClientSession Session
        {
            [MethodImpl(MethodImplOptions.AggressiveInlining)]
            get => Unsafe.As<ClientSession>(context.Client);
        }

        /// <summary>The process.</summary>
        public IServerInfo Server => context.Parts.Views.Server;

        /// <summary>Who may do what.</summary>
        public IUsers Users => context.Parts.Views.Users;

        /// <summary>The cluster, for those who run it.</summary>
        public IClusterAdministration Cluster => context.Parts.Views.Cluster;

        /// <summary>The data of the cluster, for those who look after it.</summary>
        public IDataAdministration Data => context.Parts.Views.Data;

        public INodeDiagnostics? Diagnostics => context.Parts.Views.Diagnostics;

        public ISnapshots Snapshots => context.Parts.Views.Snapshots;

        public Replica Replica => context.Host.Replica;

        public IScripts Scripts => context.Parts.Views.Scripts;

        public ISubscriptions Subscriptions => context.Parts.Views.Subscriptions;

        public IWatchLog? WatchLog => context.Parts.Views.WatchLog;

        public DatabaseViews Databases => context.Parts.Views.Databases;

        /// <summary>Keys of all databases.</summary>
        public long KeyCount => context.Replica.Data.UsedDatabases().Sum(static database => database.Keys);

        public string RedisVersion => context.Parts.RedisVersion;

        /// <summary>The commands that this connection can name: some are disabled or renamed.</summary>
        public CommandTable Names => context.Parts.Names.For(context.Session.User);

        public CommandCounters Counters => context.Parts.Statistics.Counters;

        public bool IsClusterClient => context.Placement.IsClusterClient(context.Session);

        /// <summary>The node whose replica this one is, as the client must see it; null for a master.</summary>
        public TopologyNode? MasterForClient => context.Sentinel.UnreachableMaster
            ?? (context.IsClusterClient ? ClusterTopology.OwnMaster(context.Replica.Groups) : null);

        public SentinelView Sentinel => context.Parts.Sentinel;

        public ReplicaList Replicas => context.Parts.Replicas;

        public CommandExecutor Executor => context.Parts.Executor;

        public CallStatistics Statistics => context.Parts.Statistics;

        public Connections Connections => context.Parts.Connections;

        public Bindings Bindings => context.Parts.Bindings;

        public MemoryBudget Memory => context.Parts.Memory;

        public ClientTracking Tracking => context.Parts.Tracking;

        public RequestLimits InitialLimits => context.Parts.InitialLimits;

        public Authorization Authorization => context.Parts.Authorization;

        public Placement Placement => context.Parts.Placement;

        public ClientPause Pause => context.Parts.Pause;

        public BlockedClients Blocked => context.Parts.Blocked;

        public WaitQueues Waiters => context.Parts.Waiters;

        public RemovalQueue Removals => context.Parts.Removals;

        public WatchedKeys Watched => context.Parts.Watched;

        public RunningTransaction Running => context.Parts.Running;

        public ScriptCaller ScriptCaller => context.Parts.ScriptCaller;

        public FunctionLibraries Libraries => context.Parts.Libraries;

        public Lazy<ISearch>? Search => context.Parts.Search;

        public SearchFigures SearchFigures => context.Parts.SearchFigures;

        public LongScripts LongScripts => context.Parts.LongScripts;

        public ReplicaMinimum ReplicaMinimum => context.Parts.ReplicaMinimum;

        public SettingTable Settings => context.Parts.Settings;

        /// <summary>Null while changes stay on this node. One that loads may yet take over the cluster's.</summary>
        public SharedSettings? SharedSettings => context.Server.Loading ? null : context.Parts.SharedSettings;

        /// <summary>The node's role for this connection, in Redis's words.</summary>
        public string Mode
        {
            get
            {
                if (context.Session.SentinelOffset > 0)
                    return "sentinel";
                return context.Server.IsClusterMode ? "cluster" : "standalone";
            }
        }

        private CommandParts Parts => Unsafe.As<ServerHost>(context.Host).Parts;

        /// <summary>The keys of any database.</summary>
        public IKeyspace Database(int index) => context.Databases[index];
    }

    extension(ref CommandContext context)
    {
        /// <summary>Has the connection work on another database from now on.</summary>
        public void Select(int index)
        {
            context.Session.Database = index;
            context.Keyspace = context.Databases[index];
        }

        /// <summary>Has a command that has not begun admitted again after a wait.</summary>
        public Verdict Await(Wait wait)
        {
            var session = context.Session;
            (session.Wait, session.Continuation, context.IsSuspended) = (wait, null, true);
            return Verdict.Wait;
        }
    }
}
