using System.Reflection;
using Akka.Remote;

namespace KvStore.Engine.Membership;

/// <summary>
/// Works around a leak in Akka.Remote. Each thread that reads messages keeps a cache of resolved actor references,
/// which refers to its actor system, and Akka.NET never disposes it. The store's loop outlives every membership, and
/// would keep all their systems in memory.
/// </summary>
internal static class ResolveCache
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Drops the caches of a terminated system; does nothing on a version that has other fields.</summary>
    public static void Release(ActorSystem system)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var field = typeof(RemoteActorRefProvider).GetField("_actorRefResolveThreadLocalCache", Private);
        if (field?.GetValue(provider) is not { } caches)
            return;
        // The provider resolves without a cache where this field is null.
        field.SetValue(provider, null);
        (caches.GetType().GetField("_current", Private)?.GetValue(caches) as IDisposable)?.Dispose();
    }
}
