using System.Collections.Concurrent;
using KvStore.Engine.Wire;

namespace KvStore.Engine.Logging;

/// <summary>
/// Keeps Akka.NET's own log lines readable. Those that repeat what the transport or the store reports are dropped, and
/// a warning that a peer can cause at will is limited to one every few seconds. Any thread.
/// </summary>
internal sealed class AkkaLogFilter(TimeProvider time)
{
    /// <summary>Akka has fewer kinds of warnings; those beyond share one gate.</summary>
    private const int MaxGates = 256;

    // By the start of their templates. The first ones come several times a second while a peer is away.
    private static readonly string[] Redundant =
    [
        "Association with remote system",
        "Couldn't join seed nodes after",
        "Received InitJoin",
        "Removing receive buffers",
        "Cluster Node [{0}] - Marking node",
        "Cluster Node [{0}] - Scheduled sending of heartbeat was delayed",
        "CoordinatedShutdown invoked due to",
        "This node is now the leader responsible",
        "This node is not the leader any more",
        "SBR is downing",
        "Starting remoting",
        "Remoting ",
        "Remote daemon shut down",
        "Shutting down remote daemon",
    ];

    private readonly ConcurrentDictionary<string, LogGate> _gates = new(StringComparer.Ordinal);

    /// <summary>The text of an event before its arguments are filled in.</summary>
    public static string Template(LogEvent logEvent) =>
        logEvent.Message is LogMessage message ? message.Format : logEvent.Message?.ToString() ?? "";

    /// <summary>Whether to write the event; <paramref name="more"/> then says how many like it were not.</summary>
    public bool TryPass(LogEvent logEvent, out string more)
    {
        more = "";
        var template = Template(logEvent);
        // A connection that ends is an error with a stack trace to Akka, and routine to the store.
        if (logEvent.Cause?.GetType().Name == "EndpointDisassociatedException"
            || Array.Exists(Redundant, start => template.StartsWith(start, StringComparison.Ordinal)))
            return false;
        var isAkkas = logEvent.LogClass?.Namespace?.StartsWith("Akka.", StringComparison.Ordinal) == true
            && logEvent.LogClass != typeof(DummyClassForStringSources);
        // A node's own sentences go through its system's log, all with one template.
        var isOwn = template == "{0}" && typeof(ActorSystem).IsAssignableFrom(logEvent.LogClass);
        if (!isAkkas || isOwn || logEvent.LogLevel() < LogLevel.WarningLevel)
            return true;
        var key = logEvent.Message is LogMessage && _gates.Count < MaxGates ? template : logEvent.LogClass!.Name;
        return _gates.GetOrAdd(key, static (_, time) => new LogGate(time), time).TryPass(out more);
    }
}
