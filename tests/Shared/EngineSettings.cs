using KvStore.Engine;
using KvStore.Hocon;

namespace KvStore.Tests;

/// <summary>
/// Specs run with the dispatchers and the transport of a node's process. <c>KV__GATEWAY__TRANSPORT=sockets</c> turns
/// the loop off, for them as for processes.
/// </summary>
internal static class EngineSettings
{
    public static readonly string Chosen = Environment.GetEnvironmentVariable("KV__GATEWAY__TRANSPORT") == "sockets"
        ? "kv.gateway.transport = sockets\n"
        : "";

    /// <summary>The engine's defaults, as HOCON.</summary>
    public static string OfNode { get; } = ActorEngine.Defaults(HoconDocument.Parse(Chosen)).Render() + Chosen;
}
