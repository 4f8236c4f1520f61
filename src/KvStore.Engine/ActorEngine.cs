using KvStore.Engine.Dispatch;
using KvStore.Engine.Logging;
using KvStore.Engine.Membership;
using KvStore.Engine.Seam;
using KvStore.Engine.Settings;
using KvStore.Engine.Transport;
using KvStore.Hocon;
using KvStore.Loop;

namespace KvStore.Engine;

/// <summary>
/// The actor engine under the store: Akka.NET. The simulator's runtime has a class of the same name
/// (sim/KvStore.Engine.Embedded) with the members that KvStore.Node uses, so a node compiles against either.
/// </summary>
public static class ActorEngine
{
    private const string TransportClass = $"{StockTransport.Section}.transport-class";

    /// <summary>Its name in INFO and metrics.</summary>
    public static string Name => "akka";

    /// <summary>Whether nodes host Petabridge.Cmd.</summary>
    public static bool HostsPetabridgeCmd => PbmHost.IsEnabled;

    /// <summary>The settings that Akka.NET knows, with its own defaults.</summary>
    public static HoconObject Reference => AkkaSettings.Reference;

    /// <summary>The engine's defaults, which depend on the transports that the user chose.</summary>
    public static HoconObject Defaults(HoconObject chosen)
    {
        ArgumentNullException.ThrowIfNull(chosen);
        var changes = "";
        if (!PollLoop.IsSupported || chosen.GetString("kv.gateway.transport", null) == "sockets")
            changes += $"akka.actor.store-dispatcher.type = \"{AkkaSettings.CarrierDispatcher}\"\n";
        if (Transport(chosen) == StockTransport.Features)
            changes += $"{TransportClass} = \"{StockTransport.TransportClass}\"\n";
        return HoconDocument.Parse(changes, "engine.akka.conf")
            .WithFallback(AkkaSettings.Resource(typeof(ActorEngine), "engine.akka.conf"));
    }

    /// <summary>Checks the user's <c>akka</c> settings, and returns them as the engine reads them.</summary>
    /// <exception cref="HoconException">One is unknown or wrong.</exception>
    public static HoconObject Translate(HoconObject chosen) => AkkaSettings.Translate(chosen, Defaults(chosen));

    /// <summary>A sentence for each setting that is accepted and has no effect.</summary>
    /// <param name="config">With <see cref="Defaults"/> as a fallback.</param>
    public static IEnumerable<string> Warnings(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return IgnoredSettings.Describe(config, IsOwnTransport(config.GetString(TransportClass, "")));
    }

    /// <summary>Whether a setting is made above the last fallback that has it, even to the same value.</summary>
    public static bool IsOverridden(Config config, string path)
    {
        ArgumentNullException.ThrowIfNull(config);
        // Merging copies objects, but shares the parsed literals.
        var literal = config.GetValue(path)?.Values.FirstOrDefault();
        for (var layer = config.Fallback; layer is not null; layer = layer.Fallback)
        {
            if (layer.GetValue(path)?.Values is [var other, ..] && !ReferenceEquals(other, literal))
                return true;
        }
        return false;
    }

    /// <summary>The transport that the user chose.</summary>
    /// <exception cref="HoconException">There is none of that name.</exception>
    public static TransportFeatures Transport(HoconObject chosen)
    {
        ArgumentNullException.ThrowIfNull(chosen);
        // The class decides where it is named: a secret must not be accepted for a transport that ignores it.
        if (chosen.GetString(TransportClass, null) is { } type)
            return IsOwnTransport(type) ? TransportFeatures.Own : StockTransport.Features;
        return chosen.GetString(TransportFeatures.Setting, "kvstore") switch
        {
            "kvstore" => TransportFeatures.Own,
            "dotnetty" => StockTransport.Features,
            var other => throw new HoconException(
                chosen.Find(TransportFeatures.Setting)!.Position,
                $"{TransportFeatures.Setting} is '{other}'; it may be kvstore or dotnetty"),
        };
    }

    /// <summary>Starts the actor systems of a node that keeps serving, and rejoins, after it was downed.</summary>
    /// <param name="systemName">The same on all nodes of a cluster.</param>
    /// <param name="config">With <see cref="Defaults"/> as a fallback.</param>
    /// <param name="logsJson">Whether to log one JSON object a line.</param>
    /// <exception cref="System.Net.Sockets.SocketException">The peer port can't be bound.</exception>
    public static Task<INodeRuntime> StartAsync(string systemName, Config config, bool logsJson = false) =>
        StartAsync(systemName, config, logsJson ? typeof(JsonLogger) : typeof(ConsoleLogger), log: null);

    /// <summary>Starts such a node, whose log goes to <paramref name="log"/> on the thread that logs.</summary>
    public static Task<INodeRuntime> StartAsync(string systemName, Config config, Action<LogLine> log) =>
        StartAsync(systemName, config, typeof(SinkLogger), log);

    /// <summary>Runs a node in an actor system that the caller has created. It ends with its membership.</summary>
    public static INodeRuntime Use(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return new SingleSystemRuntime(system);
    }

    /// <summary>Whether this node's own failure detector suspects a member, whatever the others report.</summary>
    public static bool Suspects(Cluster cluster, UniqueAddress member)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(member);
        return !cluster.FailureDetector.IsAvailable(member.Address);
    }

    /// <summary>Whether a member has seen the current gossip, which every new suspicion changes.</summary>
    public static bool HasSeenGossip(ClusterEvent.CurrentClusterState state, Address member)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.SeenBy.Contains(member);
    }

    /// <summary>An actor's log, whose debug lines can be turned on while the node runs.</summary>
    public static ILoggingAdapter GetLogger(IActorContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return LiveAdapter.Of(context.System, context.GetLogger());
    }

    /// <summary>Resolves a service name to the peers of <paramref name="self"/>, with Akka.Discovery.</summary>
    public static IServiceLookup Discover(ActorSystem system, string name, Address self) =>
        new ServiceLookup(system, name, self);

    /// <summary>The socket loop of a local actor's system; null where the store has none.</summary>
    public static PollLoop? LoopOf(IActorRef actor) =>
        actor is ActorRefWithCell local ? LoopDispatcherConfigurator.LoopOf(local.Underlying.System) : null;

    /// <summary>The loop that runs all turns of an actor; null if it has none.</summary>
    public static PollLoop? HomeOf(IActorContext actor) =>
        actor is ActorCell cell ? LoopDispatcherConfigurator.LoopOf(cell.Dispatcher) : null;

    /// <summary>Writes what this turn has sent to peers now, instead of at its end.</summary>
    public static void SendDeferred() => LoopTurns.Current?.SendDeferred();

    /// <summary>Runs work like a mailbox of the store's dispatcher: after the turn that is running, if any.</summary>
    /// <remarks>Call it on the loop of that dispatcher.</remarks>
    public static void RunAsTurn(IThreadPoolWorkItem work) => LoopTurns.Current!.RunResident(work);

    /// <summary>Lets the sockets and actors that share this thread run once, in the middle of a long turn.</summary>
    public static void ServeOthers() => LoopTurns.Current?.ServeOthers();

    /// <summary>Says whether this turn's next messages to peers may wait for more; see <see cref="Cork"/>.</summary>
    public static void LetSendsWait(bool mayWait) => LoopTurns.Current?.SendsMayWait = mayWait;

    /// <summary>Runs an action periodically, outside any actor. It must neither block nor throw.</summary>
    public static IDisposable Repeat(TimeSpan period, Action action) =>
        TimerThread.Shared.Start(period, period, action);

    private static Task<INodeRuntime> StartAsync(string systemName, Config config, Type logger, Action<LogLine>? log)
    {
        ArgumentNullException.ThrowIfNull(config);
        var hasOwnTransport = IsOwnTransport(config.GetString(TransportClass, ""));
        if (config.HasPath("akka.loggers"))
            return RejoiningRuntime.StartAsync(setup => ActorSystem.Create(systemName, setup), config, hasOwnTransport);
        var level = Akka.Event.Logging.LogLevelFor(config.GetString("akka.loglevel", "INFO"));
        var loggers = new LoggerSetup(new NodeLog(level > LogLevel.ErrorLevel ? NodeLog.Off : level), log);
        // Akka's adapters never change their level. So they publish all but the costly debug events, and the logger
        // applies the node's level.
        var published = level == LogLevel.DebugLevel ? "DEBUG" : "INFO";
        // Akka.NET keeps its start-up logger, which has a level of its own, where that is also named as a logger.
        var logging = ConfigurationFactory.ParseString($"""
            akka.loggers = ["{logger.AssemblyQualifiedName}"]
            akka.stdout-logger-class = "{logger.AssemblyQualifiedName}"
            akka.stdout-loglevel = {published}
            akka.loglevel = {published}
            """);
        return RejoiningRuntime.StartAsync(
            setup => loggers.CreateSystem(systemName, setup), logging.WithFallback(config), hasOwnTransport);
    }

    private static bool IsOwnTransport(string type) =>
        type.Split(',')[0].Trim() == typeof(PeerTransport).FullName;
}
