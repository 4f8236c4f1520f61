using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using KvStore.Client;

namespace KvStore.AkkaCoordination;

/// <summary>The leases of an actor system and the clients that they share, which all end with the system.</summary>
internal sealed class SystemLeases
{
    private static readonly ConditionalWeakTable<ActorSystem, SystemLeases> All = [];

    private readonly ActorSystem _system;

    // Guards the collections. LeaseProvider also keeps every lease for the life of the system.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, KvClient> _clients = new(StringComparer.Ordinal);
    private readonly List<KvStoreLease> _leases = [];

    private SystemLeases(ActorSystem system)
    {
        _system = system;
        system.RegisterOnTermination(Stop);
    }

    public static SystemLeases Of(ActorSystem system) => All.GetValue(system, static system => new(system));

    /// <summary>Returns the client of a connection string, or for an empty one that of the application.</summary>
    public KvClient ClientFor(string? connectionString)
    {
        if (string.IsNullOrEmpty(connectionString))
        {
            var setup = _system.Settings.Setup.Get<DependencyResolverSetup>();
            return (setup.HasValue ? DependencyResolver.For(_system).Resolver.GetService<KvClient>() : null)
                ?? throw new ConfigurationException(
                    "The KvStore lease has no store. Set its connection-string, "
                    + "or register a KvClient with AddKvStoreNode or AddKvStoreClient.");
        }
        lock (_gate)
        {
            if (!_clients.TryGetValue(connectionString, out var client))
                _clients[connectionString] = client = new KvClient(connectionString);
            return client;
        }
    }

    public void Add(KvStoreLease lease)
    {
        lock (_gate)
            _leases.Add(lease);
    }

    // Shards do not await their releases, so this does, for at most the operation timeout.
    [SuppressMessage("Usage", "VSTHRD002", Justification = "Akka's termination callbacks are synchronous.")]
    private void Stop()
    {
        Task stopped;
        KvClient[] clients;
        lock (_gate)
            (stopped, clients) = (Task.WhenAll(_leases.Select(static l => l.StopAsync())), [.. _clients.Values]);
        stopped.GetAwaiter().GetResult();
        foreach (var client in clients)
            client.Dispose();
    }
}
