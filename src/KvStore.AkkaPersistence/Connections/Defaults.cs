using Akka.Configuration;

namespace KvStore.AkkaPersistence;

/// <summary>The package's <c>reference.conf</c>.</summary>
internal static class Defaults
{
    public const string JournalPath = "akka.persistence.journal.kvstore";
    public const string SnapshotStorePath = "akka.persistence.snapshot-store.kvstore";

    public static Config Config { get; } =
        ConfigurationFactory.FromResource("KvStore.AkkaPersistence.reference.conf", typeof(Defaults).Assembly);
}
