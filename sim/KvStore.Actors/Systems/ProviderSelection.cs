using KvStore.Actors.Configuration;

namespace KvStore.Actors;

/// <summary>
/// Chooses the <see cref="SystemProvider"/> by <c>akka.actor.provider</c>: one of three short names, or the name of a
/// provider's type as configurations written for Akka.NET have it.
/// </summary>
internal static class ProviderSelection
{
    internal const string Path = "akka.actor.provider";

    // As in Akka the assemblies of remoting and cluster are known by name alone, and loaded when a configuration asks
    // for one.
    private const string Remote = "KvStore.Actors.Remoting.RemoteProvider, KvStore.Actors.Remoting";
    private const string Cluster = "KvStore.Actors.Membership.ClusterProvider, KvStore.Actors.Cluster";

    /// <summary>The configured provider; null where the system stays in its process, which is the default.</summary>
    /// <exception cref="ConfigurationException">There is no such provider, or its assembly is not there.</exception>
    internal static SystemProvider? Load(Config config)
    {
        var text = config.GetString(Path, "local")!;
        // What follows the comma is the assembly.
        return text.Split(',')[0].Trim() switch
        {
            "local" or "Akka.Actor.LocalActorRefProvider" => null,
            "remote" or "Akka.Remote.RemoteActorRefProvider" => Load(text, Remote),
            "cluster" or "Akka.Cluster.ClusterActorRefProvider" => Load(text, Cluster),
            _ => throw new ConfigurationException($"{Path} is '{text}'; it is local, remote or cluster."),
        };
    }

    private static SystemProvider Load(string text, string typeName) =>
        Type.GetType(typeName, throwOnError: false) is { } type
        ? (SystemProvider)Activator.CreateInstance(type, nonPublic: true)!
        : throw new ConfigurationException($"{Path} is '{text}', but there is no {typeName}.");
}
