using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace KvStore.AkkaPersistence;

/// <summary>The query plugin. Akka creates it by the name in <c>reference.conf</c>.</summary>
internal sealed class KvStoreReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new KvStoreReadJournal(
        system, config.WithFallback(Defaults.Config.GetConfig(KvStoreReadJournal.Identifier)));
}
