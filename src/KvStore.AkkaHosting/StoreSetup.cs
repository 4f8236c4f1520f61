using Akka.Actor.Setup;
using KvStore.Client;
using KvStore.Hosting;

namespace KvStore.AkkaHosting;

/// <summary>Carries the arguments of <c>WithKvStore</c> into the actor system.</summary>
internal sealed class StoreSetup(Action<KvNodeOptions>? configure, KvClient? client) : Setup
{
    public Action<KvNodeOptions>? Configure => configure;

    public KvClient? Client => client;
}
